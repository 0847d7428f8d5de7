// Light compares the CPU and memory usage of an idle Holdfast cluster with that of an earlier release.
//
// Each binary forms a cluster of three daemons without resources, on loopback and in a temporary directory.
// Both clusters idle concurrently, and then the binaries alternately run "crm status". The benchmark reports
// CPU time and private memory (RssAnon), which are insensitive to other load. It requires Linux, but not
// root.
//
//	mkdir /tmp/before && git archive 3235d6a7 | tar -x -C /tmp/before && make -C /tmp/before static
//	make static && go run ./bench/light -crm bin/crm -before /tmp/before/bin/crm
package main
