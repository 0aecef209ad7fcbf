# `make site` builds the manual into build/site. It opens from disk, and requests nothing from any host.
# Zensical, the successor of this theme, refuses a site_dir outside the folder of this file.
site_name: splitbrain
docs_dir: ..
site_dir: ../../build/site
exclude_docs: /site/
strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  custom_dir: theme
  font: false # else it loads web fonts
  features: [navigation.footer, navigation.top, content.code.copy, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: blue grey}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: blue grey}
extra_css: [assets/manual.css]
extra:
  polyfills: [assets/iframe-worker.js] # else the offline plugin loads it from a CDN

plugins:
  - search:
      separator: '[\s\-_,:!=\[\]()"`/]+|\.(?!\d)'
  - offline

markdown_extensions:
  - tables
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true}

nav:
  - Overview: index.md
  - Start:
      - start/install.md
      - start/tutorial.md
      - start/results.md
      - start/schedules.md
      - guides/compare.md
      - guides/ray-cluster.md
  - Your own system:
      - start/protocol.md
      - start/application.md
      - start/real-server.md
  - Guides:
      - Measure and teach:
          - guides/objectives.md
          - guides/scenarios.md
          - guides/clients.md
          - guides/data-loss.md
          - guides/prometheus.md
          - guides/planning.md
          - guides/claims.md
      - Check and find bugs:
          - guides/checking.md
          - guides/hunt.md
      - Write code:
          - guides/own-code.md
          - guides/services.md
          - guides/programs.md
          - guides/python.md
      - Test real servers:
          - guides/real-servers.md
          - guides/virtual-servers.md
      - guides/trust.md
  - Systems:
      - systems/raft.md
      - systems/dynamo.md
      - systems/transactional-store.md
      - systems/log.md
      - systems/log-shipping.md
      - systems/active-active.md
      - systems/clocks.md
      - systems/overload.md
      - systems/emulator-and-reality.md
  - Reference:
      - reference/glossary.md
      - reference/commands.md
      - reference/file.md
      - reference/faults.md
      - reference/checkers.md
      - reference/metrics.md
      - reference/api.md
      - reference/tables.md
      - reference/formats.md
      - reference/limits.md
      - Exact rules:
          - reference/results.md
          - reference/own-code.md
          - reference/clients.md
          - reference/searches.md
          - reference/servers.md
          - reference/operation.md
          - reference/reports.md
      - Appendix:
          - reference/appendix/system-settings.md
          - reference/appendix/workload-settings.md
          - reference/appendix/nodes.md
  - Internals:
      - internals/architecture.md
      - internals/decisions.md
      - internals/speed.md
