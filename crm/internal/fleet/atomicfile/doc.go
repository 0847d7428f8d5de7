// Package atomicfile installs files atomically on behalf of root.
//
// A file is written next to its destination with the final mode and owner, and then renamed. After a power
// failure the path holds either the old or the new file. Symbolic links that another user could have created
// are never followed.
package atomicfile
