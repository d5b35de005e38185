package sockerr

import "syscall"

// winsock has the errors of Windows. There, syscall.ECONNRESET and its kin are
// invented values that no socket returns.
var winsock = map[syscall.Errno]Kind{
	10013: Denied,      // WSAEACCES
	10024: Exhausted,   // WSAEMFILE
	10040: Oversized,   // WSAEMSGSIZE; other systems truncate without an error
	10047: NoFamily,    // WSAEAFNOSUPPORT
	10048: InUse,       // WSAEADDRINUSE
	10049: NoAddress,   // WSAEADDRNOTAVAIL
	10051: Unreachable, // WSAENETUNREACH
	10053: Reset,       // WSAECONNABORTED
	10054: Reset,       // WSAECONNRESET
	10055: Exhausted,   // WSAENOBUFS
	10058: Reset,       // WSAESHUTDOWN
	10061: Refused,     // WSAECONNREFUSED
	10065: Unreachable, // WSAEHOSTUNREACH
}
