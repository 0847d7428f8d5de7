// Package try implements the crm commands that need no real cluster: demo, lab, sim, simulate.
package try
