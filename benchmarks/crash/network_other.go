//go:build !linux

package main

import "errors"

func enterNetwork() {}

func startFirewall() bool { return false }

func (p *process) block(...string) error { return errors.ErrUnsupported }

func (p *process) resetStreams() error { return errors.ErrUnsupported }

func unblock() error { return nil }

func lose(int) error { return nil }
