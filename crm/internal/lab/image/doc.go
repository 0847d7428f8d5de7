// Package image builds and caches the Debian system that the virtual machines of a lab boot.
//
// An image is a directory with a kernel, its modules, an initramfs, and the file systems / and /var.
// The packages come from the apt sources of this machine. The image does not contain crm, so a new
// binary needs no new image: each lab supplies /usr/local as a third file system.
//
// A build installs nothing on this machine. Its programs run in their own PID and mount namespaces,
// so an interrupted build leaves no process or mount behind. An image appears in the cache only
// when it is complete.
package image
