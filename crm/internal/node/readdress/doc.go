// Package readdress changes the addresses of members while the cluster runs.
//
// A change consists of three log entries. Each is refused if another change came between.
//
//	entry    addresses  spare  then each member
//	prepare  old        new    listens at both, and tests its new routes
//	switch   new        old    moves its streams
//	finish   new               closes the old sockets
//
// If a test fails, the second entry is left out, and the third one undoes the first.
//
// Invariant: members that are one entry apart can communicate, and an entry is proposed only after all running
// members have applied the one before. The node that drives the change may therefore fail at any point.
package readdress
