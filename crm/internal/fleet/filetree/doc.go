// Package filetree reads a directory, and transfers it as a tar archive.
//
// A tree consists of directories and regular files. A relative symbolic link to a file inside the tree is read as
// that file. All other links, special files, and names that lead outside are refused.
package filetree
