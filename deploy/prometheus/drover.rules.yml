# Alerts for the metrics of `drover metrics` or drover-web. If you publish the manual, change runbook_url to your copy.
groups:
  - name: drover
    rules:
      - alert: DroverSilent
        expr: up{job="drover"} == 0 or drover_controller_up == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Drover is not reporting metrics"
          description: "Run systemctl status drover-controller drover-web."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droversilent
      - alert: DroverRolloutPaused
        expr: >-
          drover_rollout_state{state="paused"} == 1
          and ignoring (state, kind, severity) drover_attention{kind=~"rollout_paused|rollout_approval"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The rollout of {{ $labels.cluster }} is paused and needs an operator"
          description: "Run drover rollout show {{ $labels.cluster }}."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverrolloutpaused
      - alert: DroverRolloutFailed
        expr: max without (kind, severity) (drover_attention{kind="rollout_failed",severity!="unknown"})
        labels: {severity: warning}
        annotations:
          summary: "The last rollout of {{ $labels.cluster }} failed"
          description: "Run drover rollout show {{ $labels.cluster }}."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverrolloutfailed
      - alert: DroverWaitNearItsLimit
        expr: max without (kind, severity) (drover_attention{kind="rollout_late",severity!="unknown"})
        labels: {severity: warning}
        annotations:
          summary: "A wait in the rollout of {{ $labels.cluster }} is about to time out"
          description: "Run drover rollout show {{ $labels.cluster }}."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverwaitnearitslimit
      - alert: DroverSettingsLeftChanged
        expr: max without (kind, severity) (drover_attention{kind="rollout_settings",severity!="unknown"})
        labels: {severity: critical}
        annotations:
          summary: "A rollout has not restored the settings of {{ $labels.cluster }}"
          description: "Run drover rollout show {{ $labels.cluster }}."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droversettingsleftchanged
      - alert: DroverUndoPending
        expr: max without (kind, severity) (drover_attention{kind="rollout_undo",severity!="unknown"})
        labels: {severity: warning}
        annotations:
          summary: "A rollout of {{ $labels.cluster }} has not undone its hooks"
          description: "Run drover rollout show {{ $labels.cluster }}."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverundopending
      - alert: DroverStackProblem
        expr: max without (kind, severity) (drover_attention{kind="rollout_problem",severity!="unknown"})
        labels: {severity: warning}
        annotations:
          summary: "A rollout of {{ $labels.cluster }} has left a service down, or writes blocked"
          description: "Run drover rollout show {{ $labels.cluster }}."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverstackproblem
      - alert: DroverClusterDown
        expr: >-
          max without (kind, severity) (drover_attention{kind=~"cluster_red|cluster_unreachable",severity!="unknown"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} is red or unreachable"
          description: "Run drover cluster show {{ $labels.cluster }}."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverclusterdown
      - alert: DroverClusterDegraded
        expr: >-
          max without (kind, severity) (drover_attention{kind=~"cluster_node_missing|cluster_node_unhealthy|cluster_node_unlisted|cluster_mixed_versions|cluster_dashboards_version|cluster_dashboards_unhealthy|cluster_file_downgrade|cluster_file_upgrade|cluster_password_refused|cluster_certificate_not_admin|cluster_writes_blocked|cluster_disk_filling",severity!="unknown"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has a missing, unhealthy or unlisted node, runs mixed versions, has a full disk or refuses writes"
          description: "Run drover cluster show {{ $labels.cluster }}."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverclusterdegraded
      - alert: DroverClusterHeldBack
        expr: max without (kind, severity) (drover_attention{kind="cluster_held_back",severity!="unknown"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} lacks a patch that has failed or was rolled back"
          description: "Run drover status."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverclusterheldback
      - alert: DroverClusterUnknown
        expr: max without (kind, severity) (drover_attention{kind="cluster_unknown",severity!="unknown"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The health of {{ $labels.cluster }} cannot be checked"
          description: "Run drover status."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverclusterunknown
      - alert: DroverCampaignStopped
        expr: max without (kind, severity) (drover_attention{kind="campaign_stopped",severity!="unknown"})
        labels: {severity: warning}
        annotations:
          summary: "A campaign has stopped{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: "Run drover status."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#drovercampaignstopped
      - alert: DroverCampaignWaiting
        expr: max without (kind, severity) (drover_attention{kind=~"campaign_approval|campaign_waiting"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A campaign needs approval or is delayed{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: "Run drover status."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#drovercampaignwaiting
      - alert: DroverCampaignIncomplete
        expr: max without (kind, severity) (drover_attention{kind="campaign_incomplete",severity!="unknown"})
        labels: {severity: warning}
        annotations:
          summary: "A campaign did not bring {{ $labels.cluster }} to its target"
          description: "Run drover status."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#drovercampaignincomplete
      - alert: DroverHostAway
        expr: >-
          max without (kind, severity, name)
          (label_replace(drover_attention{kind="host_disconnected"}, "host", "$1", "name", "(.+)"))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The agent of {{ $labels.host }} is disconnected"
          description: "Run systemctl status drover-agent on the host."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverhostaway
      - alert: DroverEngineDown
        expr: >-
          max without (kind, severity, name)
          (label_replace(drover_attention{kind="host_engine_down"}, "host", "$1", "name", "(.+)"))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The Docker Engine of {{ $labels.host }} is unreachable"
          description: "Run drover host show {{ $labels.host }}."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverenginedown
      - alert: DroverHostHoldOverdue
        expr: >-
          max without (kind, severity, name)
          (label_replace(drover_attention{kind="host_hold_overdue"}, "host", "$1", "name", "(.+)"))
        labels: {severity: critical}
        annotations:
          summary: "The nodes of {{ $labels.cluster }} on {{ $labels.host }} are still held down"
          description: "Run drover host show {{ $labels.host }}."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverhostholdoverdue
      - alert: DroverControllerLimited
        expr: max without (kind, severity) (drover_attention{kind="controller_limited",severity!="unknown"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The controller cannot serve all agents, or cannot write to its database"
          description: "Run drover status."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#drovercontrollerlimited
      - alert: DroverStandbyNotReady
        expr: max without (kind, severity) (drover_attention{kind="controller_standby",severity!="unknown"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The standby controller {{ $labels.name }} is not ready to take over"
          description: "Run drover status."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#droverstandbynotready
      - alert: DroverNotificationsWait
        expr: drover_notifications_waiting > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Notifications to {{ $labels.target }} have been undelivered for 15 minutes"
          description: "Run journalctl -u drover-web."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#drovernotificationswait
      - alert: DroverNotifierDown
        expr: >-
          max without (kind, severity) (drover_attention{kind=~"notifier_failing|notifier_silent",severity!="unknown"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Notifications through {{ $labels.name }} are not working"
          description: "Run drover status."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#drovernotifierdown
      - alert: DroverCertificateEnds
        expr: >-
          max without (kind, severity)
          (label_replace(drover_attention{kind="certificate_expiring"}, "host", "$1", "name", "host (.+)"))
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.name }} is about to expire or has expired"
          description: "Run drover status."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#drovercertificateends
      - alert: DroverNoBackup
        expr: >-
          time() - (drover_backup_success_timestamp_seconds or drover_backup_watch_start_timestamp_seconds)
          > 2 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The controller has not been backed up for two days"
          description: "Run drover-controller backup FILE, and schedule it daily."
          runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#drovernobackup
