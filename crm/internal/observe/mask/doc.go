// Package mask redacts secrets from text that leaves the cluster, such as diagnostic reports.
//
// A [Masker] hides the values of sensitive parameter names, passwords in URLs, and all later occurrences of
// those values. Callers should therefore process configurations before logs. An unlabelled secret, as in
// "mysql -phunter2", is not detected.
package mask
