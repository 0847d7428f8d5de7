package api

import "github.com/holdfast-ha/holdfast/internal/nearest"

// Nearest is the known name that somebody most likely meant, or "".
func Nearest(given string, known []string) string { return nearest.Name(given, known) }
