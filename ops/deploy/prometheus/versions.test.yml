# The alert that takes a day, evaluated less often.
rule_files: [swim.rules.yml]
evaluation_interval: 5m
tests:
  - name: an upgrade that was forgotten
    interval: 4m
    input_series:
      - {series: 'swim_build_info{job="x", instance="a", version="v0.1.0"}', values: '1x800'}
      - {series: 'swim_build_info{job="x", instance="b", version="v0.2.0"}', values: '1x800'}
    promql_expr_test:
      - {expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20h, exp_samples: []}
      - {expr: *firing, eval_time: 48h, exp_samples: [{labels: '{alertname="SwimMixedVersions"}', value: 1}]}
