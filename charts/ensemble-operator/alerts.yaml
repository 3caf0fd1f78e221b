groups:
  - name: ensemble
    rules:
      - alert: EnsembleQuorumLost
        expr: ensemble_quorum_available == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Ensemble {{ $labels.namespace }}/{{ $labels.ensemble }} has no quorum: nothing can be written."
          runbook_url: docs/troubleshooting.md#ensemblequorumlost
      - alert: EnsembleUnknown
        expr: ensemble_quorum_available != ensemble_quorum_available
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The operator cannot reach the members of {{ $labels.namespace }}/{{ $labels.ensemble }}."
          runbook_url: docs/troubleshooting.md#ensembleunknown
      - alert: EnsembleNoRedundancy
        expr: ensemble_can_lose == 0 and on(namespace, ensemble) ensemble_voters{state="desired"} > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Ensemble {{ $labels.namespace }}/{{ $labels.ensemble }} will lose its quorum if one more member fails."
          runbook_url: docs/troubleshooting.md#ensemblenoredundancy
      - alert: EnsembleMemberOut
        expr: ensemble_voters{state="synced"} < on(namespace, ensemble) ensemble_voters{state="desired"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A member of {{ $labels.namespace }}/{{ $labels.ensemble }} has been out of sync for 15 minutes."
          runbook_url: docs/troubleshooting.md#ensemblememberout
      - alert: EnsembleStuck
        expr: ensemble_waiting == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The operator has made no progress on {{ $labels.namespace }}/{{ $labels.ensemble }} for 30 minutes."
          runbook_url: docs/troubleshooting.md#ensemblestuck
      - alert: EnsembleLeaderChanges
        expr: increase(ensemble_leader_changes_total[30m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.namespace }}/{{ $labels.ensemble }} changes frequently."
          runbook_url: docs/troubleshooting.md#ensembleleaderchanges
      - alert: EnsembleCertificateExpiring
        expr: ensemble_certificate_expiry_seconds - time() < 3 * 86400
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "A certificate of {{ $labels.namespace }}/{{ $labels.ensemble }} (for {{ $labels.use }}) expires within three days."
          runbook_url: docs/troubleshooting.md#ensemblecertificateexpiring
      - alert: EnsembleBackupOverdue
        expr: ensemble_backup_current == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A schedule of {{ $labels.namespace }}/{{ $labels.ensemble }} has missed a backup."
          runbook_url: docs/troubleshooting.md#ensemblebackupoverdue
      - alert: EnsembleBackupFailed
        expr: increase(ensemble_backups_total{result="failed"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A backup of {{ $labels.namespace }}/{{ $labels.ensemble }} has failed."
          runbook_url: docs/troubleshooting.md#ensemblebackupfailed
      - alert: EnsembleOperatorWritesIdle
        expr: rate(ensemble_api_writes_total[30m]) > 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The operator writes to the API server more than once a second: something keeps reverting its changes."
          runbook_url: docs/troubleshooting.md#ensembleoperatorwritesidle
  # These do not need the operator's metrics. Members are the targets with the label `ensemble`, which the chart's PodMonitor adds.
  - name: ensemble-members
    rules:
      - alert: EnsembleOperatorDown
        expr: absent(ensemble_api_writes_total)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No Ensemble operator is running: nothing repairs ensembles, takes backups or renews certificates."
          runbook_url: docs/troubleshooting.md#ensembleoperatordown
      - alert: EnsembleUnmanaged
        expr: count by (namespace, ensemble) (up{ensemble!=""}) unless on(namespace, ensemble) ensemble_voters
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Members of {{ $labels.namespace }}/{{ $labels.ensemble }} are running, but no operator reports on them."
          runbook_url: docs/troubleshooting.md#ensembleunmanaged
      - alert: EnsembleNoLeader
        expr: count by (namespace, ensemble) (up{ensemble!=""}) unless on(namespace, ensemble) (leader_uptime{ensemble!=""} or ensemble_quorum_available >= 0)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No member of {{ $labels.namespace }}/{{ $labels.ensemble }} reports that it leads, and the operator does not know its state."
          runbook_url: docs/troubleshooting.md#ensemblenoleader
      - alert: EnsembleTreeAlmostFull
        expr: max by (namespace, ensemble) (tree_used_percent{ensemble!=""}) >= 80
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The znodes of {{ $labels.namespace }}/{{ $labels.ensemble }} use 80 % or more of their memory limit."
          runbook_url: docs/troubleshooting.md#ensembletreealmostfull
      - alert: EnsembleWritesRejected
        expr: max by (namespace, ensemble) (tree_growth_refused{ensemble!=""}) == 1 or max by (namespace, ensemble) (disk_growth_refused{ensemble!=""}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.ensemble }} rejects writes that need more memory or disk space."
          runbook_url: docs/troubleshooting.md#ensemblewritesrejected
      - alert: EnsembleDiskLow
        expr: disk_low{ensemble!=""} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.namespace }}/{{ $labels.pod }} is nearly full."
          runbook_url: docs/troubleshooting.md#ensembledisklow
      - alert: EnsembleDiskCorruption
        expr: increase(scrub_findings{ensemble!=""}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Scrubbing found damaged files on {{ $labels.namespace }}/{{ $labels.pod }}."
          runbook_url: docs/troubleshooting.md#ensemblediskcorruption
      - alert: EnsembleCorruptionNotRepaired
        expr: scrub_unrepaired{ensemble!=""} > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.pod }} cannot repair damaged files. A restart may lose its copy of the data."
          runbook_url: docs/troubleshooting.md#ensemblecorruptionnotrepaired
      - alert: EnsembleScrubOverdue
        expr: scrub_age_seconds{ensemble!=""} > 2 * (scrub_interval_seconds > 0)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.pod }} has not verified its files for two scrubbing intervals."
          runbook_url: docs/troubleshooting.md#ensemblescruboverdue
      - alert: EnsembleClientMemoryNearlyFull
        expr: memory_connections_bytes{ensemble!=""} / memory_connections_limit_bytes > 0.6
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.pod }} may have no memory for the clients of a member that restarts."
          runbook_url: docs/troubleshooting.md#ensembleclientmemorynearlyfull
      - alert: EnsembleClientMemoryExhausted
        expr: increase(client_memory_disconnects{ensemble!=""}[15m]) + increase(client_memory_rejections{ensemble!=""}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.pod }} disconnects clients or rejects requests for lack of memory."
          runbook_url: docs/troubleshooting.md#ensembleclientmemoryexhausted
