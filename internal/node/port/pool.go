package port

import "sync"

// longBytes is the size above which buffers have a pool of their own.
const longBytes = 32 << 10

// sizedPool reuses values that have buffers. In a single pool, steady short
// messages would keep the buffers of long ones alive. A nil pool is empty.
type sizedPool[T any] struct{ short, long sync.Pool }

func (p *sizedPool[T]) of(bytes int) *sync.Pool {
	if bytes > longBytes {
		return &p.long
	}
	return &p.short
}

func (p *sizedPool[T]) get(bytes int) *T {
	if p != nil {
		if value, ok := p.of(bytes).Get().(*T); ok {
			return value
		}
	}
	return new(T)
}

func (p *sizedPool[T]) put(value *T, bytes int) { p.of(bytes).Put(value) }
