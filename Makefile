# The commands of this repository. Building is CMake's: every target here calls
# a preset, and `cmake --preset dev && cmake --build --preset dev` works alone.
#
#   make run     install what is missing, build, hold a lease, say where to look
#   make test    install what is missing, build, run what each change needs
#   make verify  every test, in parts that a later call continues
#   make help    the rest

.DEFAULT_GOAL := help
SHELL := /bin/bash
MAKEFLAGS += --no-print-directory

# Optional settings, described at their targets.
$(foreach name,ARCH ARGS COUNT DESTDIR IMAGE PARTS PROGRAMS REGISTRY SEED TAG XDG_CACHE_HOME, \
  $(eval $(name) ?=))
PREFIX ?= /usr/local
MACHINE := $(shell dpkg --print-architecture 2>/dev/null)

# Whatever is slow to make and worth keeping lies outside the tree.
export TENURE_CACHE ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/tenure
export CCACHE_DIR ?= $(TENURE_CACHE)/ccache
# One cache serves every clone and every build folder.
export CCACHE_BASEDIR := $(CURDIR)
export CCACHE_NOHASHDIR := 1
export CCACHE_MAXSIZE ?= 3G

# With the packages of tests/requirements.txt.
PYTHON ?= tools/python
RUN := $(PYTHON) tests/run.py
# The Python suites mostly wait, so they run while the C++ tests are compiled.
RINGS ?= integration:quick examples:quick compat:quick checks:quick unit golden sim
SERVER_RINGS ?= fences:ci apiserver:ci contract charts:ci
MORE_RINGS ?= exhaustive canaries model checks integration examples compat fences apiserver \
  contract charts
ASAN_RINGS ?= unit golden exhaustive sim contract integration
TSAN_RINGS ?= unit integration:quick integration:ci
# The package groups of all suites except those with real pods.
SUITE_PACKAGES := test integration kubernetes model stores clients
comma := ,
space := $(subst x, ,x)
FORMAT = git ls-files -co --exclude-standard '*.h' '*.cc' | \
  xargs -r clang-format-19

# `make help` lists these first, and the others under the headings that begin with ##@.
EVERYDAY := run test lint format generate install
HELP_LINE := s/^([a-z-]+):.*\#\# (.*)/  make \1\t\2/p

##@ Build
.PHONY: help
help:  ## this list
	@echo Everyday
	@for target in $(EVERYDAY); do grep "^$$target:" $(MAKEFILE_LIST); done | \
	  sed -nE '$(HELP_LINE)' | expand -t 25
	@sed -nE '/^($(subst $(space),|,$(EVERYDAY))):/d; s/^##@ /\n/p; $(HELP_LINE)' $(MAKEFILE_LIST) | \
	  expand -t 25
	@echo
	@echo "One suite of tests: make $(subst $(space),$(comma)$(space),$(sort $(foreach suite,$(RINGS) $(MORE_RINGS),$(firstword $(subst :, ,$(suite))))))"

# make run ARGS='--status-port 7500'
.PHONY: run
run:  ## install what is missing, build, hold a lease, say where to look
	@tools/install_packages.sh build
	@TENURE_TARGET=tenure tools/build.sh dev
	@build/dev/sidecar/cli/tenure run --embedded --log-format text $(ARGS)

.PHONY: build
build:  ## the development build
	@tools/install_packages.sh build
	@tools/build.sh dev

.PHONY: clean
clean:  ## remove the build folders; the cache outside the tree stays
	@rm -rf build

.PHONY: generate
generate:  ## rewrite all generated files: reference pages, chart data, recorded output
	@tools/install_packages.sh build test
	@PYTHON=$(PYTHON) tools/generate.sh

##@ Tests
# There is a folder of this name, and "nothing to be done" would look like success.
.PHONY: tests
tests: test

.PHONY: test
test:  ## the suites that each change needs, counted in one closing line
	@tools/install_packages.sh build test
	@TENURE_TARGET=programs tools/build.sh dev
	@$(RUN) --compile $(RINGS)

.PHONY: more-tests
more-tests: build  ## the suites that `make test` leaves out or samples, whole
	@tools/install_packages.sh $(SUITE_PACKAGES)
	@$(RUN) $(MORE_RINGS)

.PHONY: test-tools
test-tools:  ## install Helm and Kubernetes, so that no suite is skipped for them
	@tools/install_packages.sh test kubernetes
	@tools/find_tool.sh helm3
	@tools/find_tool.sh helm4
	@$(PYTHON) -m tests.harness.binaries

.PHONY: test-builds
test-builds: test-tools build build-release-$(MACHINE)  ## build what CI's stages need, so that they can run side by side
	@$(PYTHON) -m tests.harness.releases

.PHONY: core-tests
core-tests: export TENURE_SIM_SEEDS ?= 1000
core-tests: export TENURE_GROUP_SEEDS ?= 200
core-tests: build  ## longer simulations, the seeded bugs and the exhaustive search
	@tools/install_packages.sh test
	@$(RUN) sim canaries exhaustive

.PHONY: slow-sample program-tests client-tests
slow-sample: program-tests client-tests  ## program-tests and client-tests
program-tests:  ## CI's tests of the program, its compatibility and the repository's tools
	@tools/install_packages.sh build test integration
	@TENURE_TARGET=programs tools/build.sh dev
	@$(RUN) integration:ci compat:ci checks:ci

client-tests:  ## CI's tests of every client and example
	@tools/install_packages.sh build test stores clients
	@TENURE_TARGET=programs tools/build.sh dev
	@$(RUN) examples:ci

.PHONY: server-tests store-tests kubernetes-tests chart-tests
server-tests:  ## CI's tests on real servers: the next three
store-tests:  ## the fences, on their databases
kubernetes-tests:  ## the sidecar and the contract, on kube-apiserver
chart-tests:  ## the charts, on kube-apiserver
store-tests: SERVER_RINGS := fences:ci
kubernetes-tests: SERVER_RINGS := apiserver:ci contract
chart-tests: SERVER_RINGS := charts:ci
server-tests store-tests kubernetes-tests chart-tests:
	@tools/install_packages.sh build test kubernetes stores
	@TENURE_TARGET=programs tools/build.sh dev
	@$(RUN) $(SERVER_RINGS)

# TENURE_OUTCOMES=all for every pair of values, or the names of scenarios.
.PHONY: outcomes
outcomes:  ## real programs under faults on a kube-apiserver, judged by the work that they did
	@tools/install_packages.sh build test kubernetes clients
	@TENURE_TARGET=tenure tools/build.sh dev
	@$(RUN) outcomes:ci

# The tests themselves call make, as a reader of the README does.
.PHONY: readme
readme: build-release-$(MACHINE)  ## the whole suite `release`, with make image and make dist for both architectures
	@tools/install_packages.sh test cluster
	@$(RUN) --build build/release release

.PHONY: left-out
left-out:  ## count the tests that only `make verify` runs, by file
	@tools/install_packages.sh test stores
	@for suite in $(sort $(dir $(wildcard tests/*/test_*.py))); do \
	  $(PYTHON) -m pytest -qq --collect-only -p no:cacheprovider -p tests.selection \
	    --part=:thorough $$suite || [ $$? = 5 ] || exit; \
	done

# PARTS='sim outcomes' runs only those, and PARTS=list shows all with their results.
.PHONY: verify verify-tools
verify:  ## every suite, sanitizer and platform at full counts, in resumable parts; PARTS=list shows them
	@PYTHON=$(PYTHON) tools/verify.sh $(PARTS)

verify-tools: build test-tools
	@tools/install_packages.sh $(filter-out model,$(SUITE_PACKAGES)) $(filter model,$(PARTS)) \
	  $(if $(filter integration% asan,$(PARTS)),browser) $(if $(filter examples%,$(PARTS)),frameworks)
ifneq ($(filter fences% pods-mysql,$(PARTS)),)
	@tools/install_packages.sh more-stores
	@tests/fences/install_servers.sh $(if $(filter fences%,$(PARTS)),consul moto dynamodb) mysql || true
endif

# make sim SEEDS=100000 runs long.
ifdef SEEDS
export TENURE_SIM_SEEDS := $(SEEDS)
endif

.PHONY: unit golden exhaustive sim canaries model contract checks integration examples apiserver charts compat
unit golden exhaustive sim canaries contract checks integration examples apiserver charts compat: build
	@tools/install_packages.sh test $(filter integration,$@) $(if $(filter examples,$@),clients frameworks) \
	  $(if $(filter contract apiserver charts,$@),kubernetes)
	@$(RUN) $@

# TENURE_STORES=all for those that CI leaves out.
.PHONY: fences
fences: build  ## every fence of examples/fences against its real server
	@tools/install_packages.sh test stores $${TENURE_STORES:+more-stores}
	@$(RUN) $@

# TENURE_TRIALS=100 freezes the holder a hundred times. The pods run the release's image.
POD_TESTS ?= cluster
.PHONY: cluster-test
cluster-test:  ## a whole Kubernetes on this machine, with real pods, and faults in it
	@tools/install_packages.sh build release test stores cluster dockerfile
	@$(RUN) $(POD_TESTS)

.PHONY: cluster-sample
cluster-sample:  ## CI's part of cluster-test: the guides' journey, and frozen holders
	@tools/install_packages.sh build release test stores cluster
	@$(RUN) cluster:ci

# make journey IMAGE=registry.example/team/tenure:1. It installs nothing on this machine.
.PHONY: journey
journey:  ## the README and four guides with IMAGE, in a new namespace of kubectl's cluster
	@python3 tests/cluster/short_journey.py "$(IMAGE)"

# The other suites run on 1.34-beta, and 1.37 has to be compiled. For all real-pod tests
# on one of these: TENURE_KUBERNETES=1.34 make cluster-test
KUBERNETES ?= 1.29 1.30 1.34 1.34-beta
.PHONY: older-kubernetes older-charts older-pods
older-kubernetes:  ## the charts and the README's real pods on Kubernetes 1.29, 1.30, 1.34
	@$(MAKE) --keep-going older-charts older-pods

older-charts: OLDER_RING := charts
older-pods: OLDER_RING := cluster:installation
older-charts older-pods: build
	@tools/install_packages.sh release test stores cluster
	@failed=0; for version in $(KUBERNETES); do \
	  echo "Kubernetes $$version" >&2; \
	  TENURE_KUBERNETES=$$version $(RUN) $(OLDER_RING) || failed=1; \
	done; exit $$failed

##@ Sanitizers, fuzzers and proofs
model:  ## Spin visits every state of a model of the protocol
	@tools/install_packages.sh test model
	@$(RUN) $@

.PHONY: asan
asan: export TENURE_SIM_SEEDS ?= 20
asan: export TENURE_GROUP_SEEDS ?= 20
asan: export TENURE_EXHAUSTIVE_DEPTH ?= 6
asan: export TENURE_EXEC_TRIALS ?= 3
asan: export TENURE_CONTRACT_SERVERS ?= embedded
asan: export LSAN_OPTIONS ?= suppressions=$(CURDIR)/tests/lsan.supp:print_suppressions=0
asan:  ## the suites again under AddressSanitizer and UBSan
	@tools/install_packages.sh build test integration
	@tools/build.sh asan
	@$(RUN) --build build/asan $(ASAN_RINGS)

.PHONY: asan-sample
asan-sample:  ## a short asan: the main integration tests, with locks, shards and grants
	@tools/install_packages.sh build test
	@TENURE_TARGET=programs tools/build.sh asan
	@$(RUN) --build build/asan integration:sample

.PHONY: tsan
tsan: export TENURE_EXEC_TRIALS ?= 3
tsan: export TSAN_OPTIONS ?= suppressions=$(CURDIR)/tests/tsan.supp:print_suppressions=0
tsan:  ## the suites with threads again under ThreadSanitizer
	@tools/install_packages.sh build release test integration
	@prefix=$$(TENURE_DEPS_SANITIZE=thread cmake/build_static_dependencies.sh) && \
	  tools/build.sh tsan -DTENURE_DEPS_PREFIX="$$prefix"
	@$(RUN) --build build/tsan $(TSAN_RINGS)

# COUNT=10 for ten of them, drawn by SEED (default: the commit).
.PHONY: mutants
mutants:  ## change the cores, driver, loop and grants in small ways; do the tests notice?
	@tools/install_packages.sh build test
	@TENURE_TARGET=tenure_cron tools/build.sh dev
	@$(PYTHON) tests/mutants/mutate.py $(if $(COUNT),--count $(COUNT)) \
	  $(if $(SEED),--seed $(SEED))

.PHONY: digests
digests: build  ## the simulation again, built by clang: the same histories?
	@tools/install_packages.sh build clang
	@tools/build_digests.sh

.PHONY: fuzz-build fuzz-smoke fuzz
fuzz-build:  ## build the fuzz targets with clang, and run none
	@tools/install_packages.sh build test clang
	@tools/build.sh fuzz

fuzz: export TENURE_FUZZ_SECONDS ?= 120
fuzz:  ## two minutes for each fuzz target, under ASan and UBSan
fuzz-smoke:  ## ten seconds for each fuzz target
fuzz fuzz-smoke: fuzz-build
	@$(RUN) --build build/fuzz fuzz

.PHONY: coverage
coverage:  ## do unit and exhaustive reach every branch of the cores and the grants?
	@tools/install_packages.sh build test clang
	@tools/build.sh coverage
	@python3 tools/coverage.py build/coverage

##@ Benchmarks
# make bench ARGS='--rows steady,work'
.PHONY: bench
bench: build-release-$(MACHINE)  ## figures beside a client-go sidecar, on a kube-apiserver
	@tools/install_packages.sh test kubernetes
	@cmake --build --preset release --target http_load
	@$(PYTHON) tests/bench/run.py $(ARGS)

# make figures ARGS='--only-leaders --rounds 5' for the section on real pods alone.
.PHONY: figures
figures: build-release-$(MACHINE)  ## measure and rewrite docs/benchmarks.md, on a quiet machine
	@tools/install_packages.sh test kubernetes stores cluster
	@cmake --build --preset release --target http_load
	@TENURE_BINARY=$${TENURE_BINARY:-$(CURDIR)/build/release/tenure} $(PYTHON) tests/bench/publish.py $(ARGS)

# make bench-leaders ARGS='--rounds 9 --events delete drain'
.PHONY: bench-leaders
bench-leaders: build-release-$(MACHINE)  ## failed requests to a leader on real pods, beside a plain Deployment
	@tools/install_packages.sh test cluster
	@TENURE_POD_BINARY=build/release/tenure $(PYTHON) tests/cluster/availability.py $(ARGS)

# make bench-postgres ARGS='--rounds 9'
.PHONY: bench-postgres
bench-postgres:  ## the PostgreSQL fence: throughput with pgbench, and takeover times
	@tools/install_packages.sh build test stores
	@TENURE_TARGET=tenure tools/build.sh dev
	@$(PYTHON) tests/bench/postgres_fence.py $(ARGS)

# make bench-accounts ARGS='--servers postgres15,mysql'
.PHONY: bench-accounts
bench-accounts:  ## the fence with an account for each term: throughput and takeover times
	@tools/install_packages.sh build test stores
	@TENURE_TARGET=tenure tools/build.sh dev
	@$(PYTHON) tests/bench/account_fence.py $(ARGS)

.PHONY: bench-turns
bench-turns: build  ## rollouts and busy leases, beside the last release
	@$(PYTHON) tests/bench/turns.py $(ARGS)

.PHONY: bench-locks
bench-locks: build-release-$(MACHINE)  ## locks and shards on a real kube-apiserver, beside raw calls and etcd
	@tools/install_packages.sh test kubernetes
	@$(PYTHON) tests/bench/locks.py $(ARGS)

# TENURE_STORES=all for those that CI leaves out.
.PHONY: bench-stores
bench-stores:  ## the stores' own locks with a paused holder, for comparison with the fences
	@tools/install_packages.sh test stores $${TENURE_STORES:+more-stores}
	@PYTHONPATH=$(CURDIR)/tests/fences $(PYTHON) -m pytest -q tests/bench/store_locks $(ARGS)

# make bench-jobs ARGS='--rounds 21'
.PHONY: bench-jobs
bench-jobs: build-release-$(MACHINE)  ## the start of a guarded Job on real pods, beside a plain one
	@tools/install_packages.sh test cluster
	@TENURE_POD_BINARY=build/release/tenure $(PYTHON) tests/cluster/job_start.py $(ARGS)

##@ Releases
.PHONY: deps
deps:  ## once: the static libraries that Debian does not ship, into the cache
	@tools/install_packages.sh build release
	@cmake/build_static_dependencies.sh

# make release ARCH=arm64: for another kind of machine. `image` and `dist` are made
# for all that this one can build, or for ARCH alone.
BUILT = $(if $(ARCH),$(ARCH),$(sort $(MACHINE) arm64))
FOREIGN = $(filter-out $(MACHINE),$(1))
release_folder = build/release$(addprefix -,$(call FOREIGN,$(1)))
RELEASED = $(foreach arch,$(BUILT),$(arch)=$(call release_folder,$(arch)))

.PHONY: release
release: build-release-$(or $(ARCH),$(MACHINE))  ## one static, hardened binary that starts in any image
	@tools/install_packages.sh test cluster
	@$(RUN) --build $(call release_folder,$(or $(ARCH),$(MACHINE))) release:ci

build-release-%:
	@tools/install_packages.sh build release $(if $(call FOREIGN,$*),arm64)
	@tools/build_release.sh $*

# IMAGE=registry.example/team/tenure:1 to name it for a registry of your own.
.PHONY: image
image: $(addprefix build-release-,$(BUILT))  ## an OCI archive, for amd64 and arm64
	@python3 tools/oci_image.py build/image/tenure.oci.tar \
	  $(addsuffix /tenure,$(RELEASED)) $(if $(IMAGE),--name $(IMAGE)) \
	  --revision "$$(git rev-parse HEAD 2>/dev/null || echo unknown)"

.PHONY: dist
dist: image  ## the release folder: packages, binaries, image, charts, clients, SBOM, checksums
	@python3 tools/dist.py --image build/image/tenure.oci.tar $(RELEASED)

.PHONY: lgpl-sources
lgpl-sources: dist  ## add the source of the LGPL libraries to the release folder
	@tools/lgpl_sources.sh

# make publish TAG=vVERSION REGISTRY=registry.example/team
.PHONY: publish
publish:  ## upload the result of `make dist` to a GitHub release and a registry
	@tools/install_packages.sh publish
	@tools/publish.sh "$(TAG)" "$(REGISTRY)"

# PROGRAMS=folder installs programs that are already built. The static build needs apt;
# other systems get the development build.
.PHONY: install
install:  ## programs, manual pages, completions and licences, into PREFIX (/usr/local)
ifneq ($(PROGRAMS),)
	@tools/install_packages.sh release
else ifneq ($(MACHINE),)
	@$(MAKE) build-release-$(MACHINE)
else
	@TENURE_TARGET=tenure tools/build.sh dev
endif
	@python3 tools/packages.py \
	  "$(or $(PROGRAMS),$(if $(MACHINE),build/release,build/dev/sidecar/cli))" \
	  "$(PREFIX)" "$(DESTDIR)"

##@ Linters
.PHONY: lint
lint:  ## all linters
	@$(MAKE) --keep-going lint-scripts tidy

.PHONY: lint-scripts
lint-scripts:  ## ruff, mypy, shellcheck, go vet, eslint, tsc, actionlint: seconds
	@tools/install_packages.sh lint
	@python3 tools/lint.py

.PHONY: tidy
tidy:  ## clang-tidy; only changed sources are read again
	@tools/install_packages.sh build lint
	@cmake --preset dev -B build/tidy >/dev/null
	@python3 tools/tidy.py build/tidy

.PHONY: tidy-includes
tidy-includes:  ## unused includes and shadowing, one source at a time
	@tools/install_packages.sh build lint
	@cmake --preset lint >/dev/null
	@python3 tools/tidy.py --includes build/lint

.PHONY: format
format:  ## rewrite the C++ sources in the project's format
	@tools/install_packages.sh lint
	@$(FORMAT) -i

.PHONY: format-check
format-check:  ## fail if `make format` would change anything
	@tools/install_packages.sh lint
	@$(FORMAT) --dry-run -Werror
