// Light measures what the program costs when it has nothing to do, beside an earlier release.
//
// Each program forms a cluster of three daemons without resources, on loopback and in a temporary
// folder. Both clusters idle at the same time. Then the programs take turns with "crm status". What
// counts is processor time and the memory that a daemon has of its own (RssAnon): both bear a busy
// machine. It needs Linux, and no root.
//
//	mkdir /tmp/before && git archive 3235d6a7 | tar -x -C /tmp/before && make -C /tmp/before static
//	make static && go run ./bench/light -crm bin/crm -before /tmp/before/bin/crm
package main
