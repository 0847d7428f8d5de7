// Package try has the commands that need no real cluster: demo, lab, sim, simulate.
package try
