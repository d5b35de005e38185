# A configuration of Prometheus for hosts whose agents have -http=:7980, and their
# address below in -http-hosts. The alerts compare the members of one job, so give each
# cluster its own.
rule_files: [swim.rules.yml]
scrape_configs:
  - job_name: swim
    scrape_interval: 15s # SwimViewsDiffer needs several values a minute
    static_configs:
      - targets: ["10.0.0.1:7980", "10.0.0.2:7980"]
