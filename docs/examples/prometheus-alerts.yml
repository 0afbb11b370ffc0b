# Alerts on what Skep tells: a beginning, to be fitted to what your people get up for.
groups:
  - name: skep
    rules:
      - alert: SkepDown
        # Absent: the job has another name, or no target, and nobody watches.
        expr: up{job="skep"} == 0 or absent(up{job="skep"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Skep is not scraped

      # All that `skep problems` lists, once per cause. Some of the rules below cover the same: keep one of each.
      - alert: SkepError
        expr: max by (cluster, problem, subject, stack) (skep_problem_info{severity="error"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.subject }} has an error; see skep problems'

      - alert: SkepWarning
        expr: max by (cluster, problem, subject, stack) (skep_problem_info{severity="warning"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.subject }} needs attention; see skep problems'

      - alert: SwarmQuorumLost
        # By cluster alone: one alert, which goes on while the state changes from NO_LEADER to QUORUM_LOST.
        expr: >-
          max by (cluster) (skep_cluster_managers_tolerated) < 0
          or max by (cluster) (skep_cluster_state{state=~"NO_LEADER|QUORUM_LOST"}) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Cluster {{ $labels.cluster }} has no quorum: nothing in it can be changed'

      - alert: SwarmQuorumAtRisk
        expr: skep_cluster_managers_tolerated == 0 and skep_cluster_managers > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Cluster {{ $labels.cluster }} loses its quorum with the next manager'

      - alert: SwarmSplit
        expr: skep_cluster_state{state="SPLIT"} == 1
        labels: { severity: critical }
        annotations:
          summary: 'Two live swarms have the id {{ $labels.cluster }}'

      # A node whose cluster cannot be read is as it was seen last. An ephemeral host that Skep keeps is a problem.
      - alert: SwarmNodeDown
        expr: >-
          (skep_node_up == 0) * on (cluster, node) group_left (hostname) skep_node_info
          unless on (cluster) skep_cluster_stale == 1
          unless on (cluster, node) (skep_node_info and on (host) skep_host_ephemeral == 1)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Node {{ $labels.hostname }} of cluster {{ $labels.cluster }} is not ready'

      - alert: SwarmNotRead
        expr: >-
          time() - skep_cluster_observed_timestamp_seconds > 300 and skep_cluster_stale == 1
          unless on (cluster) skep_cluster_state{state="DISSOLVED"} == 1
        labels: { severity: warning }
        annotations:
          summary: 'Cluster {{ $labels.cluster }} was not read for {{ $value | humanizeDuration }}'

      - alert: SkepAgentSilent
        expr: >-
          (skep_host_connected == 0) * on (cluster, host) group_left (name) skep_host_info
          unless on (host) skep_host_ephemeral == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The agent of host {{ $labels.name }} is not connected'

      # The second half: a series that was not there ten minutes ago has no increase yet.
      - alert: SkepOperationFailed
        expr: >-
          increase(skep_operations_total{state=~"FAILED|UNRESOLVED"}[10m]) > 0
          or (skep_operations_total{state=~"FAILED|UNRESOLVED"} unless skep_operations_total offset 10m)
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.action }} ended {{ $labels.state }} in cluster {{ $labels.cluster }}'

      - alert: SwarmDrift
        expr: skep_fleet_differences > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Cluster {{ $labels.cluster }} differs from its declaration in {{ $value }} points'

      # There is no sample until somebody asks for verifyAudit, and none again after a restart: ask for it every day.
      - alert: SkepHistoryFault
        expr: skep_audit_verification_ok == 0
        labels: { severity: critical }
        annotations:
          summary: The last verifyAudit found a fault in the audit log
