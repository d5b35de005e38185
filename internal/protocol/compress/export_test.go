package compress

var (
	ErrTruncated = errTruncated
	ErrInvalid   = errInvalid
	ErrTrailing  = errTrailing
	ErrTooLarge  = errTooLarge
)
