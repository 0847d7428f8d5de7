package engine

// Includes is [instance.includes].
func Includes(d Dialect, p, q State) bool { return (&instance{Agent: New(d, Config{})}).includes(p, q) }
