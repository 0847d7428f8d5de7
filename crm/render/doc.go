// Package render formats cluster status and plans as text. The status follows the layout of Pacemaker's
// crm_mon, and a plan lists its actions in order with their reasons.
//
// It takes plain structs and a writer. It does no I/O of its own, reads no
// clock and decides nothing; the same input always gives the same text. What it
// derives from a configuration, such as the number of a clone's instances, is
// for display only.
package render
