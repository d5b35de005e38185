# Alerts for the metrics of package ops/metrics. One job has to be one cluster;
# otherwise add the label that tells clusters apart to each "by (job)".
#
#   promtool test rules *.test.yml
groups:
  - name: swim
    rules:
      # Two halves of equal size have the same number of members, and different
      # views. Members whose view has just changed do not count: scrapes are not
      # simultaneous, so a rolling restart would fire.
      - alert: SwimViewsDiffer
        expr: count by (job) (count_values by (job) ("view", swim_view_digest and changes(swim_view_digest[1m]) == 0)) > 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} is split: its members see {{ $value }} different clusters"
          next: Run "swim doctor" on a member of each side. If the network works again, "swim join ADDRESS" joins them.
      - alert: SwimIsolated
        expr: swim_isolated == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} receives nothing from other members"
          next: Look at the network and the firewall of its host.
      - alert: SwimNameConflict
        expr: increase(swim_name_conflicts_total[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "another process uses the name of {{ $labels.instance }}"
          next: Stop one of the two, or restart it with another name. The log has the address of the other one.
      - alert: SwimLinkDegraded
        expr: swim_degraded_links > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} hardly hears {{ $value }} live members itself"
          next: Run "swim doctor" there. It names the other end of each link.
      - alert: SwimForeignKey
        expr: sum without (reason) (rate(swim_dropped_total{reason=~"unknown_key|unsealed|sealed|forged"}[5m])) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} rejects messages of a node with another key"
          next: Run "swim doctor" there. It has the address of that node.
      - alert: SwimStalled
        expr: rate(swim_stall_seconds_total[5m]) > 0.02
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not run for {{ $value | humanizePercentage }} of the time"
          next: Look for a CPU quota, swapping or a paused machine.
      - alert: SwimDoubtsItself
        expr: swim_health_score >= 3
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} hears too few responses to its probes"
          next: Look at the load and the packet loss of its host.
      - alert: SwimQueueFull
        expr: swim_queue_length / swim_queue_capacity > 0.8
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "the queue {{ $labels.queue }} of {{ $labels.instance }} is {{ $value | humanizePercentage }} full"
          next: Look for callbacks of the Delegate that block, and for too little CPU.
      - alert: SwimMixedVersions
        expr: count by (job) (count by (job, version) (swim_build_info)) > 1
        for: 1d
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }} runs {{ $value }} versions of swim"
          next: Finish the upgrade.
