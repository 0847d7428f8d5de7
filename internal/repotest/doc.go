// Package repotest holds the tests of the repository's rules. They read the sources as text, so they take a second.
package repotest
