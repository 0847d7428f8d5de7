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
hash   = $(shell git describe --always --dirty --exclude='*' 2>/dev/null)
else
commit = $(shell sed -n '/Format:/d; s/^$(1): *//p' packaging/commit.txt)
hash   = $(call commit,hash)
endif
VERSION           ?= $(patsubst %-devel,%-devel$(addprefix +,$(hash)),$(shell cat internal/version/VERSION))
MAINTAINER        ?= $(or $(call commit,committer,%cn <%ce>),$(shell id -un) <$(shell id -un)@localhost>)
SOURCE_DATE_EPOCH ?= $(or $(call commit,time,%ct),$(shell date -r go.mod +%s))

LDFLAGS  = -s -w -X github.com/holdfast-ha/holdfast/crm/cli.Version=$(VERSION)
TOOL     = $(GO) tool -modfile=tools.mod
# nfpm has a module file of its own, so that only 'make dist' downloads it. It runs here, whatever GOARCH is.
NFPM     = GOARCH= $(GO) tool -modfile=packaging/nfpm.mod nfpm
DIST     = dist
ARCHES  ?= $(or $(GOARCH),amd64 arm64)
# The architecture of bin/crm. Tests need only its packages.
NATIVE   = $(shell GOARCH=$(GOARCH) $(GO) env GOARCH)
# Flags for 'go test', such as TESTFLAGS='-run TestCrash'.
TESTFLAGS ?= -shuffle=on
# Areas of a tier, such as AREA='databases balancer'. internal/testrun/tiers.txt lists them.
AREA ?=
TESTRUN  = $(GO) run ./internal/testrun $(RUNFLAGS)
# $(call run,TIERS,PACKAGES) runs the tests of some tiers; flags for 'go test' may follow. 'make lint' runs vet.
run      = $(TESTRUN) -tier '$(1)' -area '$(AREA)' -packages '$(2)' -- -vet=off $(TESTFLAGS)
INSTALL  = ./packaging/install-test-packages
# The property tests draw the same cases in every run. RAPID_SEED=0 draws new ones.
export RAPID_SEED ?= 1

.PHONY: build static dist unit test integration e2e vm soak seeds fuzz versions packages layers lint docs race bench measurements sizes scale failover store adopt screenshots demo clean

build: ## build the binary for this machine, in bin/
	$(GO) build -o bin/crm ./crm

static: ## build the static, stripped release binary
	$(GO) build -ldflags '$(LDFLAGS)' -o bin/crm ./crm
	@echo "static binary: $$(($$(stat -c %s bin/crm) / 1024 / 1024)) MiB"
	@if command -v ldd >/dev/null && ldd bin/crm >/dev/null 2>&1; then echo "bin/crm is not static" >&2; exit 1; fi

dist: static ## build the deb and rpm packages in dist/; ARCHES=amd64 builds only that architecture
	rm -rf $(DIST)
	set -e; for arch in $(ARCHES); do \
		GOARCH= $(GO) run ./packaging/dist -version '$(VERSION)' -time '$(SOURCE_DATE_EPOCH)' -maintainer '$(MAINTAINER)' -arch $$arch -to $(DIST)/stage; \
		cp bin/crm $(DIST)/stage/crm; \
		[ $$arch = $(NATIVE) ] || GOARCH=$$arch $(GO) build -ldflags '$(LDFLAGS)' -o $(DIST)/stage/crm ./crm; \
		for name in holdfast holdfast-tools; do for format in deb rpm; do \
			$(NFPM) package --config $(DIST)/stage/$$name.yaml --packager $$format --target $(DIST); \
		done; done; \
		rm -r $(DIST)/stage; \
	done

# The heaps of the compiler and of simulations are small, and collecting them less often saves much CPU time.
demo unit test integration e2e vm race lint: export GOGC ?= 400

# except lists the packages of some patterns, without those of others.
except = $(filter-out $(shell $(GO) list -e $(2)),$(shell $(GO) list -e $(1)))

test: ## run the unit, simulator and compatibility tests and one real failover; needs no root or packages
	@$(call run,test,./crm/sim ./...) -p 3

unit: ## like 'make test', but with fewer seeds, and without the tests that start daemons
	@$(call run,test,$(call except,./...,./crm/demo)) -short -p 3

# Test hosts have real failure detectors, so they do not run beside other packages or the compiler.
HOSTS = ./crm/hosts ./crm/demo ./crm/internal/lab
DATABASES = ./agents/postgres ./agents/mariadb

# The packages that take longest start first.
integration: ## test the CLI, daemons, agents, protocol servers and the core failovers; as root it installs packages
	@$(INSTALL) integration
	@$(call run,integration,$(call except,./crm/cli ./crm/sim ./crm/daemon ./membership/core ./...,$(HOSTS))) -p 4 -parallel 4
	@$(call run,integration,$(HOSTS)) -p 1

e2e: ## run the database, load balancer, upgrade, browser and other end-to-end tests; as root it installs packages
	@$(INSTALL) integration e2e
	@$(if $(filter upgrades,$(or $(AREA),upgrades)),./packaging/build-releases)
	@$(if $(filter ansible setup,$(or $(AREA),setup)),$(MAKE) dist ARCHES=$(NATIVE))
	@$(call run,e2e,$(call except,./...,$(HOSTS))) -p 3
	@$(call run,e2e,$(HOSTS)) -p 1

# The tests have no network, so their images are built first.
DATABASE_IMAGE = bin/crm lab image --package postgresql,mariadb-server,redis-server
STORAGE_IMAGE = bin/crm lab image $(addprefix --package=,lvm2 drbd-utils resource-agents nfs-kernel-server open-iscsi multipath-tools)

vm: build ## run the tests on virtual machines; as root it installs packages and builds the guests' image
	@$(INSTALL) vm
	bin/crm lab image
	$(STORAGE_IMAGE)
	$(DATABASE_IMAGE)
	@$(call run,vm,./...) -p 1

# One package at a time, because the time limits are strict. The importer's tests download packages, so they
# cannot run in a network namespace.
ONLINE = ./crm/internal/migrate/importer
soak: export HOLDFAST_ACCEPTANCE = full
soak: export HOLDFAST_EXPLAIN = all
soak: export RAPID_SEED = 0
soak: ARCHES = $(NATIVE)
soak: RUNFLAGS = -stall 3h
soak: packages dist seeds fuzz ## run every tier with all rounds, strict time limits and new seeds; takes hours on an idle machine
	./packaging/build-releases
	bin/crm lab image
	$(STORAGE_IMAGE)
	$(DATABASE_IMAGE)
	bin/crm lab image --package apt --package firewalld --package nginx-light --package selinux-policy-default
	@$(call run,,$(call except,./...,$(ONLINE))) -p 1
	$(TESTRUN) -isolate=false -packages $(ONLINE) -- -vet=off $(TESTFLAGS)
	$(GO) test ./crm/hosts -vet=off -run '^$$' -bench Idle
	HOLDFAST_ACCEPTANCE= $(call race,$(DATABASES))
	$(MAKE) versions

SEEDS ?= 1000
FIRST_SEED ?= $(shell date +%s)
SHAPES = '--nodes 2' '--nodes 3' '--nodes 4' '--nodes 5' '--nodes 2 --witness' --watchdogs --sbd '--nodes 2 --sbd' --disks \
	'--failure-timeout 200ms' '--clients --duration 30s' --with-jobs --with-rolls '--with-tickets --duration 30s' '--with-tickets --with-jobs --duration 30s' \
	'--with-files --duration 30s' '--with-files --with-jobs --with-rolls --clients --duration 10s' '--generate --duration 20s'
seeds: static ## run the simulator with SEEDS new seeds for each shape of cluster
	@for shape in $(SHAPES); do (set -x; bin/crm sim --seeds $(SEEDS) --start $(FIRST_SEED) $$shape) || exit; done

FUZZTIME ?= 1m
fuzz: ## run every fuzz target for FUZZTIME
	@tests=$$($(TESTRUN) -list) && echo "$$tests" | grep ' Fuzz' | while read -r package name tier; do \
		(set -x; $(GO) test -vet=off ./$$package -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME)) || exit; \
	done

versions: packages ## test the oldest and newest databases on other Debian releases; ONLY=bullseye selects a subset
	GO='$(GO)' ./packaging/test-versions '$(ONLY)'

packages: ## install the packages of every tier, on Debian, as root
	@$(INSTALL) integration e2e vm soak

layers: ## list every test with its tier and area
	@$(TESTRUN) -list

race = CGO_ENABLED=1 $(call run,,$(1)) -race -short -p 3
# Of crm/internal, the packages that import sync.
LOCKING = $(shell $(GO) list -e -f '{{range .Imports}}{{if eq . "sync"}}{{$$.ImportPath}}{{end}}{{end}}' ./crm/internal/...)
# Packages that run many timers in virtual time. On several threads that crashes the detector (go.dev/issue/78156).
VIRTUAL_TIME = ./crm/executor/... ./membership ./membership/memnet ./membership/wire ./fencing/...
race: ## run the race detector on everything that has goroutines; as root it installs packages
	@$(INSTALL) integration
	@$(call race,$(call except,./agents/... ./crm/api/... ./crm/daemon/... ./crm/state/... ./membership/... $(LOCKING),$(DATABASES) $(VIRTUAL_TIME) ./membership/core ./crm/internal/lab))
# These tests watch, promote and connect, which is where the goroutines are. 'make soak' runs the others too.
	@$(call race,$(DATABASES)) -run '^Test(Contract|Failover|LocksOnReplicas|AFrozenServerIsKilled)$$'
	@$(call race,$(VIRTUAL_TIME)) -cpu 1

lint: ## run vet, staticcheck, gofumpt and the go.mod check
	$(GO) vet ./...
	$(TOOL) staticcheck ./...
	@out=$$($(TOOL) gofumpt -l .); if [ -n "$$out" ]; then echo "not formatted by gofumpt:"; echo "$$out"; exit 1; fi
	$(GO) mod tidy -diff

docs: ## rewrite the generated pages in docs/
	$(GO) test $(sort $(dir $(shell grep -rl --include='*_test.go' '^func TestReference' .))) -run '^TestReference' -rewrite

bench: static ## run the Go benchmarks, and compare the policy engine with Pacemaker's if it is installed
	$(GO) run ./bench -crm bin/crm $(BENCHFLAGS)
	$(GO) test -run '^$$' -bench . -benchmem ./policy/... ./crm/state/... ./membership/...

measurements: static bin/etcd ## rewrite the tables of docs/measurements.md; takes 15 minutes; needs root on an idle Debian machine
	@$(INSTALL) e2e
	$(GO) run ./bench/measurements $(MEASUREFLAGS)

# The etcd server that the store is compared with: the version in go.mod, or a copy of ETCD=PATH.
# The server's command needs modules that go.mod lacks, so they are added to a copy of that file.
bin/etcd: go.mod $(if $(ETCD),static)
ifdef ETCD
	cp $(ETCD) $@
else
	mkdir -p bin && cp go.mod $@.mod && cp go.sum $@.sum
	$(GO) build -modfile=$@.mod -mod=mod -o $@ go.etcd.io/etcd/server/v3
endif

sizes: build ## measure overhead by number of resources; needs root
	./bench/sizes bin/crm

scale: static ## measure traffic and CPU time by number of nodes; needs root
	$(GO) run ./bench/scale -crm bin/crm $(SCALEFLAGS)

failover: static ## compare database failover times with other managers; needs root on Debian
	@$(INSTALL) e2e
	$(GO) run ./bench/failover -crm bin/crm $(FAILOVERFLAGS)

store: static ## benchmark the key-value store against etcd and ZooKeeper
	$(GO) run ./bench/store -crm bin/crm $(STOREFLAGS)

adopt: static ## test a live migration from Debian's Pacemaker to Holdfast and back; needs root on Debian
	$(GO) run ./bench/adopt -crm bin/crm $(ADOPTFLAGS)

screenshots: export HOLDFAST_LAB = shop
screenshots: build ## regenerate the dashboard screenshots in docs/pictures; takes three minutes; needs root, PostgreSQL and Chromium
	trap 'bin/crm lab down' EXIT; crm/internal/web/dashboard/testdata/scene.sh bin/crm && \
		$(GO) test ./crm/internal/web/dashboard -count 1 -run TestPictures -pictures $(CURDIR)/bin/crm

demo: ## demonstrate a failover in a three-node cluster
	$(GO) run ./crm demo

clean:
	rm -rf bin $(DIST)
