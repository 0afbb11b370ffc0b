# promtool test rules test/server/features/monitoring/metrics/alerts.promtool.yml: docs/examples/prometheus-alerts.yml, by Prometheus itself.
rule_files: [../../../../docs/examples/prometheus-alerts.yml]
evaluation_interval: 30s
tests:
  - interval: 30s
    input_series:
      - { series: 'up{job="skep",instance="a"}', values: '1x20 0x40' }
      # Not read since the beginning; and one that was dissolved.
      - { series: 'skep_cluster_stale{cluster="c",job="skep",instance="a"}', values: '1x60' }
      - { series: 'skep_cluster_observed_timestamp_seconds{cluster="c",job="skep",instance="a"}', values: '0x60' }
      - { series: 'skep_cluster_stale{cluster="d",job="skep",instance="a"}', values: '1x60' }
      - { series: 'skep_cluster_observed_timestamp_seconds{cluster="d",job="skep",instance="a"}', values: '0x60' }
      - { series: 'skep_cluster_state{cluster="d",state="DISSOLVED",job="skep",instance="a"}', values: '1x60' }
      # No leader for a minute, then lost; the managers are seen as lost too.
      - { series: 'skep_cluster_managers{cluster="q",job="skep",instance="a"}', values: '3x60' }
      - { series: 'skep_cluster_managers_tolerated{cluster="q",job="skep",instance="a"}', values: '-1x60' }
      - { series: 'skep_cluster_state{cluster="q",state="NO_LEADER",job="skep",instance="a"}', values: '1 1 0x58' }
      - { series: 'skep_cluster_state{cluster="q",state="QUORUM_LOST",job="skep",instance="a"}', values: '0 0 1x58' }
      - { series: 'skep_node_up{cluster="q",node="n",job="skep",instance="a"}', values: '0x60' }
      - { series: 'skep_node_info{cluster="q",node="n",hostname="web-3",host="",role="WORKER",engine_version="28.5",job="skep",instance="a"}', values: '1x60' }
      - { series: 'skep_node_up{cluster="c",node="m",job="skep",instance="a"}', values: '0x60' }
      - { series: 'skep_node_info{cluster="c",node="m",hostname="old",host="",role="WORKER",engine_version="28.5",job="skep",instance="a"}', values: '1x60' }
      # In no cluster: the label is "".
      - { series: 'skep_host_connected{host="h",job="skep",instance="a"}', values: '0x60' }
      - { series: 'skep_host_info{host="h",name="web-3",hostname="web-3",agent_version="1",engine_version="28.5",job="skep",instance="a"}', values: '1x60' }
      # The first failure ever, and a later one after a restart.
      - { series: 'skep_operations_total{cluster="q",action="drainNodes",state="FAILED",job="skep",instance="a"}', values: '_x10 1x50' }
      # One problem whose kind changes.
      - { series: 'skep_problem_info{cluster="q",problem="service:s",kind="TASKS_MISSING",severity="error",subject="shop_web",stack="shop"}', values: '1 1 stale' }
      - { series: 'skep_problem_info{cluster="q",problem="service:s",kind="CRASH_LOOP",severity="error",subject="shop_web",stack="shop"}', values: '_ _ 1x58' }
      - { series: 'skep_problem_info{cluster="q",problem="disk-full:h",kind="DISK_FULL",severity="warning",subject="web-3"}', values: '1x60' }
    alert_rule_test:
      - eval_time: 1m30s
        alertname: SkepError
        exp_alerts:
          - exp_labels: { severity: critical, cluster: q, problem: 'service:s', subject: shop_web, stack: shop }
            exp_annotations: { summary: shop_web has an error; see skep problems }
      - { eval_time: 4m, alertname: SkepWarning, exp_alerts: [] }
      - eval_time: 6m
        alertname: SkepWarning
        exp_alerts:
          - exp_labels: { severity: warning, cluster: q, problem: 'disk-full:h', subject: web-3 }
            exp_annotations: { summary: web-3 needs attention; see skep problems }
      - { eval_time: 9m, alertname: SkepDown, exp_alerts: [] }
      - eval_time: 15m
        alertname: SkepDown
        exp_alerts:
          - exp_labels: { severity: critical, job: skep, instance: a }
            exp_annotations: { summary: Skep is not scraped }
      - eval_time: 1m30s
        alertname: SwarmQuorumLost
        exp_alerts:
          - exp_labels: { severity: critical, cluster: q }
            exp_annotations: { summary: 'Cluster q has no quorum: nothing in it can be changed' }
      - eval_time: 20m
        alertname: SwarmNotRead
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, job: skep, instance: a }
            exp_annotations: { summary: 'Cluster c was not read for 20m 0s' }
      - eval_time: 10m
        alertname: SwarmNodeDown
        exp_alerts:
          - exp_labels: { severity: warning, cluster: q, node: n, hostname: web-3, job: skep, instance: a }
            exp_annotations: { summary: 'Node web-3 of cluster q is not ready' }
      - eval_time: 10m
        alertname: SkepAgentSilent
        exp_alerts:
          - exp_labels: { severity: warning, host: h, name: web-3, job: skep, instance: a }
            exp_annotations: { summary: 'The agent of host web-3 is not connected' }
      - { eval_time: 4m, alertname: SkepOperationFailed, exp_alerts: [] }
      - eval_time: 6m
        alertname: SkepOperationFailed
        exp_alerts:
          - exp_labels: { severity: warning, cluster: q, action: drainNodes, state: FAILED, job: skep, instance: a }
            exp_annotations: { summary: 'drainNodes ended FAILED in cluster q' }
      - { eval_time: 20m, alertname: SkepOperationFailed, exp_alerts: [] }
  # Nobody scrapes it.
  - interval: 30s
    input_series: [{ series: 'up{job="other",instance="a"}', values: '1x60' }]
    alert_rule_test:
      - eval_time: 5m
        alertname: SkepDown
        exp_alerts:
          - exp_labels: { severity: critical, job: skep }
            exp_annotations: { summary: Skep is not scraped }
