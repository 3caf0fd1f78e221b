# Lets each alert of the chart fire and end: promtool test rules operator/src/test/resources/alerts.test.yaml
rule_files: [../../../../charts/ensemble-operator/alerts.yaml]
evaluation_interval: 1m

tests:
  - name: quorum lost from minute 5 to 10
    interval: 1m
    input_series:
      - series: ensemble_quorum_available{namespace="shop", ensemble="orders"}
        values: 1x4 0x4 1x10
    alert_rule_test:
      - {alertname: EnsembleQuorumLost, eval_time: 4m, exp_alerts: []}
      - alertname: EnsembleQuorumLost
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, ensemble: orders}
            exp_annotations:
              summary: "Ensemble shop/orders has no quorum: nothing can be written."
              runbook_url: docs/troubleshooting.md#ensemblequorumlost
      - {alertname: EnsembleQuorumLost, eval_time: 10m, exp_alerts: []}
      - {alertname: EnsembleUnknown, eval_time: 7m, exp_alerts: []}

  - name: members unreachable from minute 5 to 15
    interval: 1m
    input_series:
      - series: ensemble_quorum_available{namespace="shop", ensemble="orders"}
        values: 1x4 NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN 1x10
    alert_rule_test:
      - {alertname: EnsembleUnknown, eval_time: 9m, exp_alerts: []}
      - alertname: EnsembleUnknown
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders}
            exp_annotations:
              summary: "The operator cannot reach the members of shop/orders."
              runbook_url: docs/troubleshooting.md#ensembleunknown
      - {alertname: EnsembleUnknown, eval_time: 15m, exp_alerts: []}
      - {alertname: EnsembleQuorumLost, eval_time: 11m, exp_alerts: []}

  - name: a member out of sync from minute 5 to 30, and an ensemble with one member
    interval: 1m
    input_series:
      - series: ensemble_can_lose{namespace="shop", ensemble="orders"}
        values: 1x4 0x24 1x20
      - series: ensemble_voters{namespace="shop", ensemble="orders", state="desired"}
        values: 3x50
      - series: ensemble_voters{namespace="shop", ensemble="orders", state="synced"}
        values: 3x4 2x24 3x20
      # The same name in another namespace, with one member: it never has redundancy.
      - series: ensemble_can_lose{namespace="test", ensemble="orders"}
        values: 0x50
      - series: ensemble_voters{namespace="test", ensemble="orders", state="desired"}
        values: 1x50
      - series: ensemble_voters{namespace="test", ensemble="orders", state="synced"}
        values: 1x50
    alert_rule_test:
      - {alertname: EnsembleNoRedundancy, eval_time: 14m, exp_alerts: []}
      - alertname: EnsembleNoRedundancy
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders}
            exp_annotations:
              summary: "Ensemble shop/orders will lose its quorum if one more member fails."
              runbook_url: docs/troubleshooting.md#ensemblenoredundancy
      - {alertname: EnsembleNoRedundancy, eval_time: 30m, exp_alerts: []}
      - {alertname: EnsembleMemberOut, eval_time: 19m, exp_alerts: []}
      - alertname: EnsembleMemberOut
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders}
            exp_annotations:
              summary: "A member of shop/orders has been out of sync for 15 minutes."
              runbook_url: docs/troubleshooting.md#ensemblememberout
      - {alertname: EnsembleMemberOut, eval_time: 30m, exp_alerts: []}

  - name: the operator waits from minute 5 to 50
    interval: 1m
    input_series:
      - series: ensemble_waiting{namespace="shop", ensemble="orders"}
        values: 0x4 1x44 0x10
    alert_rule_test:
      - {alertname: EnsembleStuck, eval_time: 34m, exp_alerts: []}
      - alertname: EnsembleStuck
        eval_time: 36m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders}
            exp_annotations:
              summary: "The operator has made no progress on shop/orders for 30 minutes."
              runbook_url: docs/troubleshooting.md#ensemblestuck
      - {alertname: EnsembleStuck, eval_time: 50m, exp_alerts: []}

  - name: ten changes of leader between minute 5 and 14
    interval: 1m
    input_series:
      - series: ensemble_leader_changes_total{namespace="shop", ensemble="orders"}
        values: 0x4 1+1x9 10x60
    alert_rule_test:
      - {alertname: EnsembleLeaderChanges, eval_time: 8m, exp_alerts: []}
      - alertname: EnsembleLeaderChanges
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders}
            exp_annotations:
              summary: "The leader of shop/orders changes frequently."
              runbook_url: docs/troubleshooting.md#ensembleleaderchanges
      - {alertname: EnsembleLeaderChanges, eval_time: 50m, exp_alerts: []}

  # Time begins at 0: 259200 s is three days.
  - name: a certificate that expires after three days and 10 minutes, and is renewed at minute 30
    interval: 1m
    input_series:
      - series: ensemble_certificate_expiry_seconds{namespace="shop", ensemble="orders", use="members"}
        values: 259800x29 7776000x10
      - series: ensemble_certificate_expiry_seconds{namespace="shop", ensemble="orders", use="clients"}
        values: NaN NaN NaN
    alert_rule_test:
      - {alertname: EnsembleCertificateExpiring, eval_time: 19m, exp_alerts: []}
      - alertname: EnsembleCertificateExpiring
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, ensemble: orders, use: members}
            exp_annotations:
              summary: "A certificate of shop/orders (for members) expires within three days."
              runbook_url: docs/troubleshooting.md#ensemblecertificateexpiring
      - {alertname: EnsembleCertificateExpiring, eval_time: 30m, exp_alerts: []}

  - name: a backup missing from minute 5 to 20, after one that failed at minute 5
    interval: 1m
    input_series:
      - series: ensemble_backup_current{namespace="shop", ensemble="orders"}
        values: 1x4 0x14 1x70
      - series: ensemble_backups_total{namespace="shop", ensemble="orders", result="failed"}
        values: 0x4 1x80
      - series: ensemble_backups_total{namespace="shop", ensemble="orders", result="complete"}
        values: 0+1x80
    alert_rule_test:
      - {alertname: EnsembleBackupOverdue, eval_time: 14m, exp_alerts: []}
      - alertname: EnsembleBackupOverdue
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders}
            exp_annotations:
              summary: "A schedule of shop/orders has missed a backup."
              runbook_url: docs/troubleshooting.md#ensemblebackupoverdue
      - {alertname: EnsembleBackupOverdue, eval_time: 20m, exp_alerts: []}
      - {alertname: EnsembleBackupFailed, eval_time: 4m, exp_alerts: []}
      - alertname: EnsembleBackupFailed
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders, result: failed}
            exp_annotations:
              summary: "A backup of shop/orders has failed."
              runbook_url: docs/troubleshooting.md#ensemblebackupfailed
      - {alertname: EnsembleBackupFailed, eval_time: 70m, exp_alerts: []}

  - name: two writes a second for two hours, then none
    interval: 1m
    input_series:
      - series: ensemble_api_writes_total{namespace="ensemble-system", pod="operator"}
        values: 0+120x120 14400x90
    alert_rule_test:
      - {alertname: EnsembleOperatorWritesIdle, eval_time: 20m, exp_alerts: []}
      - alertname: EnsembleOperatorWritesIdle
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: ensemble-system, pod: operator}
            exp_annotations:
              summary: "The operator writes to the API server more than once a second: something keeps reverting its changes."
              runbook_url: docs/troubleshooting.md#ensembleoperatorwritesidle
      - {alertname: EnsembleOperatorWritesIdle, eval_time: 170m, exp_alerts: []}

  - name: the operator is down from minute 5 to 15
    interval: 1m
    input_series:
      - series: ensemble_api_writes_total{pod="operator"}
        values: 1x4 stale _x9 1x10
    alert_rule_test:
      - {alertname: EnsembleOperatorDown, eval_time: 4m, exp_alerts: []}
      - alertname: EnsembleOperatorDown
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "No Ensemble operator is running: nothing repairs ensembles, takes backups or renews certificates."
              runbook_url: docs/troubleshooting.md#ensembleoperatordown
      - {alertname: EnsembleOperatorDown, eval_time: 16m, exp_alerts: []}

  - name: no operator reports on an ensemble from minute 5 to 25
    interval: 1m
    input_series:
      - series: up{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 1x40
      - series: ensemble_voters{namespace="shop", ensemble="orders", state="desired"}
        values: 3x4 stale _x19 3x15
    alert_rule_test:
      - {alertname: EnsembleUnmanaged, eval_time: 15m, exp_alerts: []}
      - alertname: EnsembleUnmanaged
        eval_time: 22m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders}
            exp_annotations:
              summary: "Members of shop/orders are running, but no operator reports on them."
              runbook_url: docs/troubleshooting.md#ensembleunmanaged
      - {alertname: EnsembleUnmanaged, eval_time: 26m, exp_alerts: []}

  - name: no leader from minute 5 to 20, and no operator from minute 10
    interval: 1m
    input_series:
      - series: up{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 1x30
      - series: leader_uptime{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 1x4 stale _x14 1x10
      - series: ensemble_quorum_available{namespace="shop", ensemble="orders"}
        values: 1x4 0x4 stale
    alert_rule_test:
      - {alertname: EnsembleNoLeader, eval_time: 9m, exp_alerts: []}
      - alertname: EnsembleNoLeader
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, ensemble: orders}
            exp_annotations:
              summary: "No member of shop/orders reports that it leads, and the operator does not know its state."
              runbook_url: docs/troubleshooting.md#ensemblenoleader
      - {alertname: EnsembleNoLeader, eval_time: 21m, exp_alerts: []}

  - name: the tree is at 85 % from minute 15 to 30
    interval: 1m
    input_series:
      - series: tree_used_percent{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 79x14 85x14 40x10
    alert_rule_test:
      - {alertname: EnsembleTreeAlmostFull, eval_time: 14m, exp_alerts: []}
      - alertname: EnsembleTreeAlmostFull
        eval_time: 27m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders}
            exp_annotations:
              summary: "The znodes of shop/orders use 80 % or more of their memory limit."
              runbook_url: docs/troubleshooting.md#ensembletreealmostfull
      - {alertname: EnsembleTreeAlmostFull, eval_time: 31m, exp_alerts: []}

  - name: the tree is full from minute 5 to 10, then the disk until minute 15
    interval: 1m
    input_series:
      - series: tree_growth_refused{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 0x4 1x4 0x20
      - series: disk_growth_refused{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 0x9 1x4 0x15
    alert_rule_test:
      - {alertname: EnsembleWritesRejected, eval_time: 4m, exp_alerts: []}
      - alertname: EnsembleWritesRejected
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, ensemble: orders}
            exp_annotations:
              summary: "shop/orders rejects writes that need more memory or disk space."
              runbook_url: docs/troubleshooting.md#ensemblewritesrejected
      - alertname: EnsembleWritesRejected
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, ensemble: orders}
            exp_annotations:
              summary: "shop/orders rejects writes that need more memory or disk space."
              runbook_url: docs/troubleshooting.md#ensemblewritesrejected
      - {alertname: EnsembleWritesRejected, eval_time: 16m, exp_alerts: []}

  - name: a disk is nearly full from minute 5 to 15
    interval: 1m
    input_series:
      - series: disk_low{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 0x4 1x9 0x10
      - series: disk_low{namespace="shop", pod="other"}
        values: 1x25
    alert_rule_test:
      - {alertname: EnsembleDiskLow, eval_time: 8m, exp_alerts: []}
      - alertname: EnsembleDiskLow
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders, pod: orders-0}
            exp_annotations:
              summary: "The disk of shop/orders-0 is nearly full."
              runbook_url: docs/troubleshooting.md#ensembledisklow
      - {alertname: EnsembleDiskLow, eval_time: 16m, exp_alerts: []}

  - name: scrubbing finds damage at minute 5, and repairs it at minute 20
    interval: 1m
    input_series:
      - series: scrub_findings{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 0x4 1x70
      - series: scrub_unrepaired{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 0x4 1x14 0x55
    alert_rule_test:
      - {alertname: EnsembleDiskCorruption, eval_time: 4m, exp_alerts: []}
      - alertname: EnsembleDiskCorruption
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders, pod: orders-0}
            exp_annotations:
              summary: "Scrubbing found damaged files on shop/orders-0."
              runbook_url: docs/troubleshooting.md#ensemblediskcorruption
      - {alertname: EnsembleDiskCorruption, eval_time: 70m, exp_alerts: []}
      - {alertname: EnsembleCorruptionNotRepaired, eval_time: 12m, exp_alerts: []}
      - alertname: EnsembleCorruptionNotRepaired
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, ensemble: orders, pod: orders-0}
            exp_annotations:
              summary: "shop/orders-0 cannot repair damaged files. A restart may lose its copy of the data."
              runbook_url: docs/troubleshooting.md#ensemblecorruptionnotrepaired
      - {alertname: EnsembleCorruptionNotRepaired, eval_time: 21m, exp_alerts: []}

  - name: the first scrubbing pass completes after three hours; another member has no schedule
    interval: 1m
    input_series:
      - series: scrub_age_seconds{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 0+60x179 0+60x20
      - series: scrub_interval_seconds{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 3600x200
      - series: scrub_age_seconds{namespace="shop", ensemble="orders", pod="orders-1"}
        values: 0+60x200
      - series: scrub_interval_seconds{namespace="shop", ensemble="orders", pod="orders-1"}
        values: 0x200
    alert_rule_test:
      - {alertname: EnsembleScrubOverdue, eval_time: 140m, exp_alerts: []}
      - alertname: EnsembleScrubOverdue
        eval_time: 160m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders, pod: orders-0}
            exp_annotations:
              summary: "shop/orders-0 has not verified its files for two scrubbing intervals."
              runbook_url: docs/troubleshooting.md#ensemblescruboverdue
      - {alertname: EnsembleScrubOverdue, eval_time: 185m, exp_alerts: []}

  - name: watches take two thirds of their memory from minute 5 to 25
    interval: 1m
    input_series:
      - series: memory_connections_bytes{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 50x4 66x20 50x9
      - series: memory_connections_limit_bytes{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 100x35
    alert_rule_test:
      - {alertname: EnsembleClientMemoryNearlyFull, eval_time: 18m, exp_alerts: []}
      - alertname: EnsembleClientMemoryNearlyFull
        eval_time: 22m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders, pod: orders-0}
            exp_annotations:
              summary: "shop/orders-0 may have no memory for the clients of a member that restarts."
              runbook_url: docs/troubleshooting.md#ensembleclientmemorynearlyfull
      - {alertname: EnsembleClientMemoryNearlyFull, eval_time: 28m, exp_alerts: []}

  - name: a client is disconnected at minute 5
    interval: 1m
    input_series:
      - series: client_memory_disconnects{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 0x4 1x30
      - series: client_memory_rejections{namespace="shop", ensemble="orders", pod="orders-0"}
        values: 0x35
    alert_rule_test:
      - {alertname: EnsembleClientMemoryExhausted, eval_time: 4m, exp_alerts: []}
      - alertname: EnsembleClientMemoryExhausted
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, ensemble: orders, pod: orders-0}
            exp_annotations:
              summary: "shop/orders-0 disconnects clients or rejects requests for lack of memory."
              runbook_url: docs/troubleshooting.md#ensembleclientmemoryexhausted
      - {alertname: EnsembleClientMemoryExhausted, eval_time: 25m, exp_alerts: []}
