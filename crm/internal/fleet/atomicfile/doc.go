// Package atomicfile puts a file in place as root, whole or not at all.
//
// A file is first staged beside its place, with its mode and owner, and then renamed. After a power cut the
// path has the old file or the new one. No symbolic link is followed that another user could have laid.
package atomicfile
