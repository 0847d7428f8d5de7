# Everything that a developer runs. docs/dev/testing.md says which tests to run when.

GO ?= go
# Tests, lint and the shipped binary are compiled alike, so each package is compiled once.
export CGO_ENABLED = 0
# Tests and the shipped binary are linked without DWARF, so the compiler need not write it.
COMPILE = -trimpath -gcflags=all=-dwarf=false
export GOFLAGS := $(filter-out $(COMPILE),$(shell $(GO) env GOFLAGS)) $(COMPILE)

# What is known of the commit: from git, or else from the file that 'git archive' has filled in.
ifneq ($(wildcard .git),)
commit = $(shell git log -1 --format='$(2)')
VERSION ?= $(or $(shell git describe --tags --always --dirty 2>/dev/null),devel)
else
commit = $(shell sed -n '/Format:/d; s/^$(1): *//p' packaging/commit.txt)
endif
VERSION           ?= $(or $(call commit,described),$(call commit,hash),devel)
MAINTAINER        ?= $(or $(call commit,committer,%cn <%ce>),$(shell id -un) <$(shell id -un)@localhost>)
SOURCE_DATE_EPOCH ?= $(or $(call commit,time,%ct),$(shell date -r go.mod +%s))

LDFLAGS  = -s -w -X github.com/holdfast-ha/holdfast/crm/cli.Version=$(VERSION)
TOOL     = $(GO) tool -modfile=tools.mod
# nfpm has a module file of its own, so that only 'make dist' downloads it. It runs here, whatever GOARCH is.
NFPM     = GOARCH= $(GO) tool -modfile=packaging/nfpm.mod nfpm
DIST     = dist
# Flags for 'go test', such as TESTFLAGS='-run TestCrash'.
TESTFLAGS ?= -shuffle=on
# It says what is running, and ends a package only if its tests make no progress. 'make lint' runs vet.
TESTRUN  = $(GO) run ./internal/testrun $(RUNFLAGS) -- -vet=off $(TESTFLAGS)
# The property tests draw the same cases in every run. RAPID_SEED=0 draws new ones.
export RAPID_SEED ?= 1

.PHONY: build static dist unit test soak versions packages layers lint docs race bench sizes failover store adopt screenshots demo clean

build: ## the binary for this machine, in bin/
	$(GO) build -o bin/crm ./crm

static: ## the binary that is shipped: static, stripped
	$(GO) build -ldflags '$(LDFLAGS)' -o bin/crm ./crm
	@echo "static binary: $$(($$(stat -c %s bin/crm) / 1024 / 1024)) MiB"
	@if command -v ldd >/dev/null && ldd bin/crm >/dev/null 2>&1; then echo "bin/crm is not static" >&2; exit 1; fi

dist: static ## the deb and rpm packages, in dist/; GOARCH=arm64 for another machine
	rm -rf $(DIST)
	GOARCH= $(GO) run ./packaging/dist -version '$(VERSION)' -time '$(SOURCE_DATE_EPOCH)' -maintainer '$(MAINTAINER)' -arch $$($(GO) env GOARCH) -to $(DIST)/stage
	for name in holdfast holdfast-tools; do for format in deb rpm; do \
		$(NFPM) package --config $(DIST)/stage/$$name.yaml --packager $$format --target $(DIST) || exit; \
	done; done
	rm -r $(DIST)/stage

# The heaps of the compiler and of simulations are small, and collecting them less often saves much processor time.
unit test race lint: export GOGC ?= 400

# except lists the packages of some patterns, without those of others.
except = $(filter-out $(shell $(GO) list -e $(2)),$(shell $(GO) list -e $(1)))

# A new package below these is in 'make unit' by itself. Those that wait for real programs, or simulate, are not.
UNIT = $(call except,./policy/... ./internal/... ./crm/... ./fencing ./agents ./agents/internal/... ./agents/registry,$(NOT_UNIT))
NOT_UNIT = ./crm/cli ./crm/control ./crm/daemon ./crm/demo ./crm/executor ./crm/hosts ./crm/sim ./crm/witness ./crm/internal/lab ./crm/internal/compat ./internal/check ./crm/internal/store/etcd ./crm/internal/store/zookeeper
unit: ## a verdict in two minutes; a package that has passed is not run again until it changes
	$(GO) test -short -vet=off $(UNIT)

# These take longest and mostly wait, so they begin first, and the others run beside them.
LONG = ./crm/hosts ./agents/postgres ./crm/cli ./agents/mariadb ./agents/balance ./crm/daemon
test: packages layers ## all tests that this machine can run
	$(TESTRUN) -p 4 $(LONG) ./...

# One package at a time, because the time limits are strict.
SEEDS ?= 5000
FIRST_SEED ?= $(shell date +%s)
soak: export HOLDFAST_ACCEPTANCE = full
soak: export HOLDFAST_EXPLAIN = all
soak: export RAPID_SEED = 0
soak: RUNFLAGS = -stall 3h
soak: packages layers dist ## all rounds, strict time limits and new seeds; takes hours on an idle machine
	bin/crm sim --seeds $(SEEDS) --start $(FIRST_SEED)
	$(TESTRUN) -count 1 -p 1 ./...
	HOLDFAST_ACCEPTANCE= $(RACE) $(DATABASES)
	$(MAKE) versions

versions: packages ## the oldest and the newest databases, in roots of other Debian releases; ONLY=bullseye for some
	GO='$(GO)' ./packaging/test-versions '$(ONLY)'

packages: ## what the host-level tests need, on Debian, as root
	@./packaging/install-test-packages

layers: ## say what will be left out, and why
	@./packaging/test-layers

# RACEFLAGS=-exec=true only compiles.
RACE = CGO_ENABLED=1 $(TESTRUN) -race -short -p 3 $(RACEFLAGS)
DATABASES = ./agents/postgres ./agents/mariadb
# Of crm/internal, the packages that import sync.
LOCKING = $(shell $(GO) list -e -f '{{range .Imports}}{{if eq . "sync"}}{{$$.ImportPath}}{{end}}{{end}}' ./crm/internal/...)
race: ## the race detector on everything that has goroutines
	$(RACE) $(call except,./agents/... ./crm/api/... ./crm/daemon/... ./crm/state/... ./fencing/... ./membership/... $(LOCKING),$(DATABASES) ./membership ./membership/core ./crm/internal/lab)
# These tests watch, promote and connect, which is where the goroutines are. 'make soak' runs the others too.
	$(RACE) -run '^Test(Contract|Failover|WhatIsConfirmedIsKept|LocksOnReplicas|AFrozenServerIsKilled)$$' $(DATABASES)
# With many synctest timers on several threads the detector itself crashes now and then (go.dev/issue/78156).
	$(RACE) -cpu 1 ./crm/executor/... ./membership

lint: ## vet, staticcheck, gofumpt, tidy: all silent
	$(GO) vet ./...
	$(TOOL) staticcheck ./...
	@out=$$($(TOOL) gofumpt -l .); if [ -n "$$out" ]; then echo "not formatted by gofumpt:"; echo "$$out"; exit 1; fi
	$(GO) mod tidy -diff

docs: ## rewrite the generated pages in docs/
	$(GO) test $(sort $(dir $(shell grep -rl --include='*_test.go' '^func TestReference' .))) -run '^TestReference' -rewrite

bench: static ## decisions beside Pacemaker's, where it is installed, and benchmarks with allocations
	$(GO) run ./bench -crm bin/crm $(BENCHFLAGS)
	$(GO) test -run '^$$' -bench . -benchmem ./policy/... ./crm/state/... ./membership/...

sizes: build ## what a cluster costs by its number of resources, as the table in docs/measurements.md; needs root
	./bench/sizes bin/crm

failover: static ## PostgreSQL's outage beside Pacemaker's and Patroni's, as the table in docs/measurements.md; needs root on Debian
	$(GO) run ./bench/failover -crm bin/crm $(FAILOVERFLAGS)

store: static ## the applications' store beside etcd and ZooKeeper, as the tables in docs/measurements.md
	$(GO) run ./bench/store -crm bin/crm $(STOREFLAGS)

adopt: static ## Debian's Pacemaker to Holdfast and back, under a client; needs root on Debian
	$(GO) run ./bench/adopt -crm bin/crm $(ADOPTFLAGS)

screenshots: export HOLDFAST_LAB = shop
screenshots: build ## the dashboard's pictures in docs/pictures; ten minutes, as root, with PostgreSQL and Chromium
	trap 'bin/crm lab down' EXIT; crm/internal/web/dashboard/testdata/scene.sh bin/crm && \
		$(GO) test ./crm/internal/web/dashboard -count 1 -run TestPictures -pictures $(CURDIR)/bin/crm

demo: ## three nodes, a failure, a failover
	$(GO) run ./crm demo

clean:
	rm -rf bin $(DIST)
