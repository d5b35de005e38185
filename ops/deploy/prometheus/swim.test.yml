# Each alert fires in its case, and no other one does.
rule_files: [swim.rules.yml]
evaluation_interval: 15s
tests:
  - name: two halves of a cluster, of equal size
    interval: 15s
    input_series:
      - {series: 'swim_view_digest{job="x", instance="a"}', values: '1x8 7x40'}
      - {series: 'swim_view_digest{job="x", instance="b"}', values: '1x8 8x40'}
      - {series: 'swim_members{job="x", instance="a", state="alive"}', values: '4x8 2x40'}
      - {series: 'swim_members{job="x", instance="b", state="alive"}', values: '4x8 2x40'}
    promql_expr_test:
      - {expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 2m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="SwimViewsDiffer"}', value: 1}]}

  - name: a split that heals
    interval: 15s
    input_series:
      - {series: 'swim_view_digest{job="x", instance="a"}', values: '7x40 9x40'}
      - {series: 'swim_view_digest{job="x", instance="b"}', values: '8x40 9x40'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m, exp_samples: [{labels: '{alertname="SwimViewsDiffer"}', value: 1}]}
      - {expr: *firing, eval_time: 12m, exp_samples: []}

  - name: a rolling restart, in which each scrape finds another view, and b is scraped just before the change
    interval: 15s
    input_series:
      - {series: 'swim_view_digest{job="x", instance="a"}', values: '1x8 2+1x60 62x20'}
      - {series: 'swim_view_digest{job="x", instance="b"}', values: '1x9 2+1x60 62x19'}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m, exp_samples: []}
      - {expr: *firing, eval_time: 21m, exp_samples: []}

  - name: two clusters that are two jobs
    interval: 15s
    input_series:
      - {series: 'swim_view_digest{job="x", instance="a"}', values: '1x40'}
      - {series: 'swim_view_digest{job="y", instance="b"}', values: '2x40'}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m, exp_samples: []}

  - name: a member that is cut off
    interval: 15s
    input_series:
      - {series: 'swim_isolated{job="x", instance="a"}', values: '0x4 1x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="SwimIsolated"}', value: 1}]}

  - name: a cloned machine
    interval: 15s
    input_series:
      - {series: 'swim_name_conflicts_total{job="x", instance="a"}', values: '0x8 1x100'}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="SwimNameConflict"}', value: 1}]}
      - {expr: *firing, eval_time: 10m, exp_samples: []}

  - name: a firewall between two hosts
    interval: 15s
    input_series:
      - {series: 'swim_degraded_links{job="x", instance="a"}', values: '0x4 1x100'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m, exp_samples: []}
      - {expr: *firing, eval_time: 12m, exp_samples: [{labels: '{alertname="SwimLinkDegraded"}', value: 1}]}

  - name: a node with another key, which asks its seeds every 30 seconds
    interval: 15s
    input_series:
      - {series: 'swim_dropped_total{job="x", instance="a", reason="unknown_key"}', values: '0x4 0+2x100'}
      - {series: 'swim_dropped_total{job="x", instance="a", reason="replayed"}', values: '0+1x100'}
    promql_expr_test:
      - {expr: *firing, eval_time: 12m, exp_samples: [{labels: '{alertname="SwimForeignKey"}', value: 1}]}

  - name: a CPU quota that stops a member for a twentieth of the time
    interval: 15s
    input_series:
      - {series: 'swim_stall_seconds_total{job="x", instance="a"}', values: '0+0.75x100'}
      - {series: 'swim_stall_seconds_total{job="x", instance="b"}', values: '0+0.15x100'}
    promql_expr_test:
      - {expr: *firing, eval_time: 15m, exp_samples: [{labels: '{alertname="SwimStalled"}', value: 1}]}

  - name: a member that loses packets
    interval: 15s
    input_series:
      - {series: 'swim_health_score{job="x", instance="a"}', values: '0x4 4x20'}
      - {series: 'swim_health_score{job="x", instance="b"}', values: '0 1 2 1 0 1x30'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: [{labels: '{alertname="SwimDoubtsItself"}', value: 1}]}

  - name: a Delegate that blocks
    interval: 15s
    input_series:
      - {series: 'swim_queue_length{job="x", instance="a", queue="messages"}', values: '0x4 1000x20'}
      - {series: 'swim_queue_capacity{job="x", instance="a", queue="messages"}', values: '1024x24'}
      - {series: 'swim_queue_length{job="x", instance="a", queue="gossip"}', values: '5000x24'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: [{labels: '{alertname="SwimQueueFull"}', value: 1}]}
