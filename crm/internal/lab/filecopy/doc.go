// Package filecopy copies a file or a directory as 'cp -r' does, in two halves that can run on
// different machines: [Pack] writes a tar stream, and [Unpack] reads it.
//
// Permissions and symbolic links are preserved; owners and times are not. A running program is
// replaced atomically.
package filecopy
