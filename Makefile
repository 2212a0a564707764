# make help says what there is. With GROUP0_CACHE set, build output lives under it instead of in the checkout.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

ifdef GROUP0_CACHE
export CARGO_TARGET_DIR ?= $(GROUP0_CACHE)/target
export GROUP0_CACHE
endif
# Cargo always gets the whole workspace: with another selection dependencies have other features and are built once more.
# dist gives the figures of a fully optimised node, and takes longer to build.
PROFILE ?= dev
CARGO ?= cargo
FAST = $(CARGO) test --profile fast --workspace
BUILT = $(or $(CARGO_TARGET_DIR),target)/$(FOLDER)
FOLDER = $(if $(filter dev test,$(PROFILE)),debug,$(PROFILE))

.PHONY: help
help: ## list the common targets
	@grep -hE '^[a-z0-9-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/^([a-z0-9-]+):.*## (.*)/  make \1\t\2/' | expand -t 22
	@echo 'docs/contributing/testing.md has the other suites.'

.PHONY: build
build: ## build both programs and the demo
	$(CARGO) build --profile $(PROFILE) --workspace --bins --examples

PREFIX ?= $(HOME)/.local
PROGRAMS = group0-operator $(if $(filter no 0 false,$(NODE)),,group0-node)
# Some shells leave the tilde of PREFIX=~/… as it is.
INTO = $(DESTDIR)$(patsubst ~/%,$(HOME)/%,$(PREFIX))
# `make build` has the features of the tests, so that the profile dev needs no second build.
COMPILE = $(CARGO) build --profile $(PROFILE) --locked --workspace $(if $(filter dev,$(PROFILE)),--bins --examples,$(addprefix --bin ,$(PROGRAMS)))
.PHONY: install uninstall
install: PROFILE = release
install: ## install under PREFIX=~/.local; NODE=no leaves group0-node out
	@mkdir -p "$(INTO)/bin" && [ -w "$(INTO)/bin" ] || { echo "You cannot write to $(INTO)/bin. Choose another PREFIX." >&2; exit 1; }
	$(COMPILE)
	@packaging/lay-out "$(INTO)" "$(BUILT)" $(PROGRAMS)
	@echo "Installed in $(INTO)/bin: $(strip $(PROGRAMS)) kubectl-group0"
	@[[ -n "$(DESTDIR)" || :$$PATH: = *":$(INTO)/bin:"* ]] || echo "Add that folder to your PATH: export PATH=\"$(INTO)/bin:\$$PATH\""
uninstall: ## remove what install has written under PREFIX
	cd "$(INTO)" && rm -f bin/{group0-operator,group0-node,kubectl-group0,kubectl_complete-group0} share/man/man1/group0-node.1 \
	share/{man/man1/,bash-completion/completions/,zsh/site-functions/_,fish/vendor_completions.d/}{group0-operator,kubectl-group0}{,.1,-*.1,.fish}

.PHONY: demo
demo: build ## upgrade three nodes under a client; VERBOSE=1 shows more
	$(BUILT)/examples/demo $(if $(VERBOSE),--verbose)

.PHONY: demo-recovery
demo-recovery: build ## lose a node, then a majority, and recover
	$(BUILT)/examples/demo-recovery $(if $(VERBOSE),--verbose)

.PHONY: demo-kind
demo-kind: ## run the example of the README in kind; KEEP=1 keeps the cluster
	@examples/demo-kind check
	@$(MAKE) --no-print-directory images PROFILE=$(PROFILE) NODE=yes
	@KEEP='$(filter-out no 0 false,$(KEEP))' examples/demo-kind $(BUILT)/group0-operator $(IMAGES)

.PHONY: bench
bench: PROFILE = dist
bench: ## measure the node beside etcd
	$(CARGO) build --profile $(PROFILE) --workspace --bins --example bench
	$(BUILT)/examples/bench $(if $(ONLY),--only $(ONLY)) \
	$(if $(TABLES),--tables $(TABLES)) $(if $(SECONDS),--seconds $(SECONDS)) $(if $(DIR),--dir '$(DIR)')

.PHONY: growth
# How the cost of each command and statement grows with its input. Takes SEED=n, and ONLY=commands, live, pods, statements or clusters. Needs GNU time.
growth: PROFILE = dist
growth:
	$(if $(filter-out pods,$(ONLY)),,@tests/support/needs operator)
	$(COMPILE)
	PYTHONPATH=tests python3 -B -m project.growth $(BUILT) $(if $(SEED),--seed $(SEED)) $(if $(ONLY),--only $(ONLY))

.PHONY: fuzz
# Fuzz each parser of ours for SECONDS (1200), or ONLY one. Needs cargo-fuzz.
fuzz:
	PYTHONPATH=tests python3 -B -m project.fuzz $(or $(CARGO_TARGET_DIR),target)/fuzz $(if $(ONLY),--only $(ONLY)) $(if $(SECONDS),--seconds $(SECONDS))

# tests/README.md says what each depth has: quick, ci or all.
DEPTH = quick
.PHONY: test
test: needs ## unit tests, planner, some scenes and seeds, an upgrade and a recovery
	@CARGO='$(CARGO)' tests/run --depth $(DEPTH)

.PHONY: test-all
test-all: needs ## also the long suites; not test-slow, mutants or e2e-all
	@CARGO='$(CARGO)' tests/run --depth all

.PHONY: test-slow cql-server
# The ignored tests, which take minutes each. tests/project/released/record runs those that write a release.
test-slow:
	$(FAST) --lib --test operator -- --ignored
# A CQL server on 127.0.0.1:19042, to try drivers by hand. It runs until you end it.
cql-server:
	$(CARGO) test --workspace --test shell -- --ignored serve

.PHONY: verify
verify: format lint shellcheck python doc tidy deny charts ## format, lints, documentation, shape, generated files

.PHONY: needs format lint shellcheck python doc tidy deny charts
needs:
	@tests/support/needs
shellcheck:
	@if command -v shellcheck >/dev/null; then \
	shellcheck $$(git grep -lE '^(#!.*bash|# shellcheck shell=)' -- .ci charts examples images packaging src tests) packaging/install/*; \
	else echo 'skipped: shellcheck, it is not installed'; fi
python:
	@tests/project/lint-python
format:
	$(CARGO) fmt --all --check
lint:
	$(CARGO) clippy --workspace --all-targets --quiet -- -D warnings
doc:
	RUSTDOCFLAGS='-D warnings -A rustdoc::private_intra_doc_links' $(CARGO) doc --workspace --no-deps --document-private-items --quiet
tidy:
	$(CARGO) test --quiet --workspace --test project tidy::
deny:
	@if command -v cargo-deny >/dev/null; then cargo deny --offline check bans licenses sources; \
	else echo 'skipped: cargo deny, it is not installed (cargo install cargo-deny)'; fi

charts:
	@PATH="$$PATH:$(or $(GROUP0_CACHE),$(HOME)/.cache/group0)/cluster/bin" charts/check

.PHONY: fix
fix: ## format, and apply clippy's corrections
	$(CARGO) clippy --workspace --all-targets --quiet --fix --allow-dirty --allow-staged
	$(CARGO) fmt --all

# Tests of whole nodes would take minutes: `make test-all` has them.
.PHONY: quick
quick: format ## format, check, and run the suites that take seconds
	$(CARGO) check --quiet --workspace --all-targets
	$(CARGO) test --quiet --workspace --lib --test plan --test project -- --skip node::tests --skip released::

MANUAL = $(abspath $(or $(CARGO_TARGET_DIR),target)/manual)
.PHONY: docs
docs: ## build the manual as a book
	@if command -v mdbook >/dev/null; then mdbook build --dest-dir '$(MANUAL)' && echo 'the manual is in $(MANUAL)/index.html'; \
	else echo 'skipped: the manual, mdbook is not installed (cargo install mdbook --locked)'; fi

.PHONY: generate
# Write the generated files anew: the CRD, and tables of the manual.
generate: build
	$(BUILT)/group0-operator crd --dir crds
	cp crds/group0upgrades.yaml charts/group0-operator/crd.yaml
	UPDATE=1 $(CARGO) test --quiet --workspace --lib --test plan the_manual

.PHONY: knowledge
# Regenerate the catalog of ScyllaDB's releases from the clone in SCYLLA, and list the rules to check. UP_TO=RELEASE ignores later tags.
knowledge:
	PYTHONPATH=tests python3 -B -m scylla.knowledge "$(or $(SCYLLA),$(error name a clone of ScyllaDB in SCYLLA))" $(if $(UP_TO),--up-to $(UP_TO))

.PHONY: clients
# Cqlsh (two kinds) and the drivers for Python, Go, Java, Node.js and Rust against an upgrading cluster.
clients:
	$(FAST) --test node clients:: -- --nocapture

.PHONY: ssh
# --ssh with a real sshd, sudo and systemd before fake nodes. Needs root.
ssh:
	@tests/run ssh

GITOPS = tests/pytest tests/scylla/gitops --verbose --maxschedchunk=1 --bin=$(BUILT) $(if $(LOGS),--logs=$(LOGS))
.PHONY: gitops
# Syncs by Flux's library, and evictions through the webhook, on a real API server.
# TESTS chooses as pytest's -k does, also among the tests that CI leaves out. LOGS names a folder for the logs.
gitops: build
	@tests/support/needs pytest operator
	$(GITOPS) -n 7 $(if $(TESTS),-m '' -k '$(TESTS)')

.PHONY: reverts
# The real controllers of Flux and Argo CD apply a bad commit and its revert. Argo CD listens on each address, so the network is a private one.
reverts: build
	tests/support/cluster/tools kube helm flux argocd
	GROUP0_OWN_NETWORK=1 unshare --map-root-user --net sh -c 'ip link set lo up && exec "$$@"' - $(GITOPS) -n 3 -m on_request -k '$(or $(TESTS),test_revert_through)'

QUALIFY = PATH="$(or $(GROUP0_CACHE),$(HOME)/.cache/group0)/python/bin:$$PATH" PYTHONPATH=tests python3 -B -m scylla.qualify --bin $(BUILT) \
	$(if $(AGAIN),--again) $(if $(AT_ONCE),--at-once $(AT_ONCE)) "$(or $(SERVERS),$(error name the folder of the servers in SERVERS))"
.PHONY: release-check qualify
# The scenarios that a release must pass, on the real servers in the folder SERVERS. AGAIN=1 repeats those that have failed.
release-check: build
	$(QUALIFY) --release-check
# Each test that these servers permit. TESTS chooses among them as pytest's -k does.
qualify: build
	$(QUALIFY) -k '$(TESTS)'

.PHONY: crash
# Kill a node at each persisted step, before and after, those of the upgrade ROUNDS times each.
crash:
	GROUP0_CRASH_ROUNDS=$(or $(ROUNDS),5) $(FAST) --test node crash:: -- --nocapture

.PHONY: linear
# Kill real nodes at random under clients, and check the answers against the history: RUNS clusters.
linear:
	GROUP0_LINEAR_RUNS=$(or $(RUNS),10) $(FAST) --test node linear:: -- --nocapture

.PHONY: resume
# Kill the operator again and again during an upgrade, and go on from its journal: ROUNDS upgrades.
resume:
	GROUP0_RESUME_ROUNDS=$(or $(ROUNDS),50) $(FAST) --test node -- --nocapture a_killed_operator

.PHONY: idle
# OBJECTS upgrades over as many clusters, all complete, for SECONDS: nothing is written, and what the operator has in memory.
idle:
	GROUP0_IDLE_OBJECTS=$(or $(OBJECTS),100) GROUP0_IDLE_SECONDS=$(or $(SECONDS),300) \
	$(FAST) --test operator -- --nocapture complete_cost_no_write

.PHONY: sim
# Whole clusters in simulated worlds: SEEDS=n [FIRST_SEED=m], SEED=n, KILL=world:m or STORY=n [LOG=1]; WITHOUT=fault,… makes worlds smaller, all have WITH=fault,….
sim:
	@KILL='$(KILL)' STORY='$(STORY)' SEEDS='$(SEEDS)' FIRST_SEED='$(FIRST_SEED)' SEED='$(SEED)' LOG='$(LOG)' WITH='$(WITH)' WITHOUT='$(WITHOUT)' NODES='$(NODES)' CHANGES='$(CHANGES)' \
	$(FAST) --quiet --test sim

.PHONY: mutants
# Plant one bug after the other in operator and node, and expect each to be caught; MUTANT=name for one, MUTANT=--list for the table.
mutants:
	tests/project/mutants/run $(MUTANT)

.PHONY: coverage
# Which share of the lines of core and planner the suite reaches, file by file; SEEDS=n simulated worlds (20), MISSED=1 which not.
coverage:
	SEEDS=$(or $(SEEDS),20) MISSED='$(MISSED)' tests/project/coverage

# The images share the build of `make install`. PROFILE=dev makes images sooner.
IMAGES = $(or $(CARGO_TARGET_DIR),target)/images
VERSION = $(shell sed -n '/^version/{s/.*"\(.*\)"/\1/p;q}' Cargo.toml)
.PHONY: images
images: PROFILE = release
images: ## write the images as archives, without Docker; takes NODE=no
	$(COMPILE)
	@mkdir -p $(IMAGES)
	@for program in $(PROGRAMS); do \
	images/archive $(BUILT)/$$program $$program:$(VERSION) $(IMAGES)/$$program.tar; done

PACKAGES = $(abspath $(or $(CARGO_TARGET_DIR),target)/packages)
.PHONY: package package-test
package: ## write a release: programs, images and charts
	packaging/build '$(PACKAGES)' $(ARCH)
# Install from these files alone, and follow the tour of the manual in kind.
package-test: package
	tests/project/package/run '$(PACKAGES)'

.PHONY: kind kind-down
kind: images ## start a Kubernetes cluster with both images
	tests/support/cluster/up $(IMAGES)/group0-node.tar $(IMAGES)/group0-operator.tar
kind-down: ## remove that cluster
	tests/support/cluster/down

.PHONY: e2e e2e-all
# A cluster of pods in kind is upgraded by the charts, under a client; TESTS='test_paused or test_node_drained' chooses other tests than the plain one.
e2e: images
	CARGO_TARGET_DIR=$(abspath $(IMAGES)/..)/e2e-client $(CARGO) build --profile $(PROFILE) --manifest-path tests/kubernetes/e2e/client/Cargo.toml
	images/archive $(IMAGES)/../e2e-client/$(FOLDER)/group0-e2e-client group0-e2e-client:$(VERSION) $(IMAGES)/group0-e2e-client.tar
	tests/pytest tests/kubernetes/e2e/node --verbose --archives=$(IMAGES) -k '$(or $(TESTS),test_plain)'
# The same with all tests.
e2e-all: TESTS = test_
e2e-all: e2e

.PHONY: kind-scylla e2e-scylla
# The cluster for the next target, with the operator's image and those in ARCHIVES.
kind-scylla: PROFILE = release
kind-scylla: images
	tests/support/cluster/tools gitops
	tests/support/cluster/up $(IMAGES)/group0-operator.tar $(ARCHIVES)

# Real ScyllaDB pods in kind are moved, drained and recovered. OPTIONS names the images: see tests/pytest tests/kubernetes/e2e/scylla --help.
e2e-scylla: PROFILE = release
e2e-scylla: kind-scylla
	tests/pytest tests/kubernetes/e2e/scylla --verbose --capture=no --exitfirst --bin=$(BUILT) $(OPTIONS) \
	-k '$(or $(TESTS),TestEntryPoint or test_lost_seed or TestManaged or TestBesideFlux)'

.PHONY: clean
clean: ## remove build output and what the demo left
	$(CARGO) clean
	rm -rf demo

.PHONY: dashboard
# Each query of the Grafana dashboard and each alert on a real Prometheus, which has watched an upgrade.
dashboard:
	$(FAST) --test operator -- --nocapture dashboard::
