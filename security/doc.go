// Package security protects a cluster: a [KeyedSealer] encrypts and
// authenticates its messages, and an [Admission] decides which members are
// accepted.
//
//	keys, err := security.LoadKeyring(keyFile)
//	if err != nil {
//		log.Fatal(err)
//	}
//	node, err := swim.Start(swim.Config{Bind: ":7946", Seeds: os.Args[1:], Sealer: security.NewSealer(keys)})
//
// All holders of a key trust each other. SECURITY.md describes what remains
// possible for an attacker with and without a key.
package security
