// Package repotest contains tests that enforce the repository's conventions, such as import layering and
// naming. They inspect the sources without compiling them, so they run quickly.
package repotest
