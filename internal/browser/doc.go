// Package browser drives headless Chromium for the tests of the dashboard.
//
// It speaks the DevTools protocol over a pipe, so the browser may run in any network namespace.
// Only tests import it.
package browser
