# Everything that a developer runs. `make test` is the one that counts.

GO      ?= go
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo devel)
# Aligning functions to 16 bytes, as on arm64, makes the binary for amd64 smaller.
LDFLAGS  = -s -w -funcalign=16 -X github.com/holdfast-ha/holdfast/crm/cli.Version=$(VERSION)
# So does less inlining, in packages whose speed no failover depends on.
GCFLAGS  = $(foreach p,cli internal/adopt internal/importer/... internal/lab,-gcflags=./crm/$(p)=-l)
TOOL     = $(GO) tool -modfile=tools.mod
# nfpm has a module file of its own, so that only 'make dist' downloads it. It runs here, whatever GOARCH is.
NFPM     = GOARCH= $(GO) tool -modfile=packaging/nfpm.mod nfpm
DIST     = dist
MAINTAINER ?= $(shell git log -1 --format='%cn <%ce>')
SOURCE_DATE_EPOCH ?= $(shell git log -1 --format=%ct)
# Two test binaries at a time: host-level tests boot machines of their own.
TESTFLAGS ?= -shuffle=on -timeout 38m
# The property tests draw the same cases in every run. RAPID_SEED=0 draws new ones.
export RAPID_SEED ?= 1

.PHONY: build static dist test packages layers unit lint docs race bench sizes failover adopt demo clean

build: ## the binary for this machine, in bin/
	$(GO) build -o bin/crm ./crm

static: ## the binary that is shipped: static, stripped
	CGO_ENABLED=0 $(GO) build -trimpath $(GCFLAGS) -ldflags '$(LDFLAGS)' -o bin/crm ./crm
	@size=$$(stat -c %s bin/crm); echo "static binary: $$((size / 1024 / 1024)) MB"; \
	if command -v ldd >/dev/null && ldd bin/crm >/dev/null 2>&1; then echo "bin/crm is not static" >&2; exit 1; fi; \
	if [ $$size -gt $$((40 * 1024 * 1024)) ]; then echo "bin/crm is larger than 40 MB" >&2; exit 1; fi

dist: static ## the deb and rpm packages, in dist/; GOARCH=arm64 for another machine
	rm -rf $(DIST)
	GOARCH= CGO_ENABLED=0 $(GO) run -trimpath ./packaging/dist -version '$(VERSION)' -time '$(SOURCE_DATE_EPOCH)' -maintainer '$(MAINTAINER)' -arch $$($(GO) env GOARCH) -to $(DIST)/stage
	for name in holdfast holdfast-tools; do for format in deb rpm; do \
		$(NFPM) package --config $(DIST)/stage/$$name.yaml --packager $$format --target $(DIST) || exit; \
	done; done
	rm -r $(DIST)/stage

# The tests on hosts take longest and mostly wait, so they begin first and the others run beside them.
test: packages layers ## all tests that this machine can run
	$(GO) test $(TESTFLAGS) ./crm/hosts ./...

packages: ## what the host-level tests need, on Debian, as root
	@./packaging/install-test-packages

layers: ## say what will be left out, and why
	@./packaging/test-layers

# RACEFLAGS=-exec=true only compiles.
RACE = $(GO) test -race -short $(TESTFLAGS) $(RACEFLAGS)
race: ## the race detector on everything that has goroutines
	$(RACE) $(filter-out %/postgres %/mariadb,$(shell $(GO) list ./agents/...)) ./crm/daemon/... ./crm/api/... ./crm/state/... ./fencing/... \
		./crm/internal/web/dashboard ./crm/internal/observe/dispatch ./crm/internal/observe/history ./crm/internal/web/signin \
		$(filter-out %/membership %/membership/core,$(shell $(GO) list ./membership/...))
# All tests with real database servers take minutes. These watch, promote and connect, which is where the goroutines are.
	$(RACE) -run '^Test(Contract|Failover|WhatIsConfirmedIsKept|LocksOnReplicas|AFrozenServerIsKilled)$$' ./agents/postgres ./agents/mariadb
# With many synctest timers on several threads the detector itself crashes now and then (go.dev/issue/78156).
	$(RACE) -cpu 1 ./crm/executor/... ./membership

lint: ## vet, staticcheck, gofumpt, tidy: all silent
	$(GO) vet ./...
	$(TOOL) staticcheck ./...
	@out=$$($(TOOL) gofumpt -l .); if [ -n "$$out" ]; then echo "not formatted by gofumpt:"; echo "$$out"; exit 1; fi
	$(GO) mod tidy -diff

docs: ## rewrite the generated pages in docs/reference
	$(GO) test ./crm/api ./crm/config ./crm/cli ./crm/internal/codes ./internal/house -run '^TestReference' -rewrite

bench: static ## decisions beside Pacemaker's, where it is installed, and benchmarks with allocations
	$(GO) run ./bench -crm bin/crm $(BENCHFLAGS)
	$(GO) test -run '^$$' -bench . -benchmem ./policy/... ./crm/state/... ./membership/...

sizes: build ## what a cluster costs by its number of resources, as the table in docs/limits.md; needs root
	./bench/sizes bin/crm

failover: static ## PostgreSQL's outage beside Pacemaker's and Patroni's, as the table in docs/limits.md; needs root on Debian
	$(GO) run ./bench/failover -crm bin/crm $(FAILOVERFLAGS)

adopt: static ## Debian's Pacemaker to Holdfast and back, under a client; needs root on Debian
	$(GO) run ./bench/adopt -crm bin/crm $(ADOPTFLAGS)

demo: ## three nodes, a failure, a failover
	$(GO) run ./crm demo

clean:
	rm -rf bin $(DIST)
