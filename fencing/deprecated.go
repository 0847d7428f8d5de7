package fencing

// Deadly is the former name of [PowerLevels].
//
// Deprecated: Use [PowerLevels].
func Deadly(levels []Level) []Level { return PowerLevels(levels) }
