// Package mask takes secrets out of text that leaves the cluster.
//
// A [Masker] hides values by the name that they stand behind, passwords in addresses, and every
// further occurrence of a value that it has learned. So it is first shown all configurations, and
// then the logs. A secret that nothing marks, as in "mysql -phunter2", is not found.
package mask
