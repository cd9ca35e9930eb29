# promtool test rules drover.rules.test.yml
rule_files: [drover.rules.yml]
evaluation_interval: 1m
tests:
  # Each problem lasts 70 minutes. Only a campaign holds the rollout of "held", and "new" is not confirmed.
  - interval: 1m
    input_series:
      - {series: 'drover_attention{kind="rollout_paused",severity="warning",cluster="a"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="rollout_failed",severity="warning",cluster="b"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="rollout_late",severity="warning",cluster="c"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="rollout_settings",severity="warning",cluster="a"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="rollout_undo",severity="warning",cluster="a"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="cluster_red",severity="warning",cluster="d"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="cluster_unreachable",severity="warning",cluster="e"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="cluster_node_missing",severity="warning",cluster="a"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="cluster_unknown",severity="warning",cluster="f"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="cluster_held_back",severity="warning",cluster="f"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="campaign_stopped",severity="warning",cluster="a"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="campaign_stopped",severity="warning",cluster="b"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="campaign_waiting",severity="warning",cluster="c"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="campaign_incomplete",severity="warning",cluster="b"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="host_disconnected",severity="warning",name="h1"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="host_engine_down",severity="warning",name="h2"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="controller_limited",severity="warning"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="controller_standby",severity="warning",name="ctl2:7441"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="notifier_silent",severity="warning",name="web"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="certificate_expiring",severity="warning",name="host h1"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="certificate_expiring",severity="warning",name="operator web"}', values: '1x70 stale'}
      - {series: 'drover_attention{kind="cluster_red",severity="unknown",cluster="new"}', values: '1x70 stale'}
      - {series: 'drover_rollout_state{cluster="a",state="paused"}', values: '1x70 stale'}
      - {series: 'drover_rollout_state{cluster="held",state="paused"}', values: '1x70 stale'}
      - {series: 'drover_notifications_waiting{target="ops"}', values: '1x70 stale'}
      - {series: 'drover_notifications_waiting{target="desk"}', values: '1x10 0x60'}
      - {series: 'drover_controller_up', values: '0x70 1'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="DroverRolloutFailed",cluster="b"}', value: 1}
          - {labels: '{alertname="DroverWaitNearItsLimit",cluster="c"}', value: 1}
          - {labels: '{alertname="DroverSettingsLeftChanged",cluster="a"}', value: 1}
          - {labels: '{alertname="DroverUndoPending",cluster="a"}', value: 1}
          - {labels: '{alertname="DroverCampaignStopped",cluster="a"}', value: 1}
          - {labels: '{alertname="DroverCampaignStopped",cluster="b"}', value: 1}
          - {labels: '{alertname="DroverCampaignIncomplete",cluster="b"}', value: 1}
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="DroverRolloutFailed",cluster="b"}', value: 1}
          - {labels: '{alertname="DroverWaitNearItsLimit",cluster="c"}', value: 1}
          - {labels: '{alertname="DroverSettingsLeftChanged",cluster="a"}', value: 1}
          - {labels: '{alertname="DroverUndoPending",cluster="a"}', value: 1}
          - {labels: '{alertname="DroverCampaignStopped",cluster="a"}', value: 1}
          - {labels: '{alertname="DroverCampaignStopped",cluster="b"}', value: 1}
          - {labels: '{alertname="DroverCampaignIncomplete",cluster="b"}', value: 1}
          - {labels: '{alertname="DroverSilent"}', value: 1}
          - {labels: '{alertname="DroverRolloutPaused",cluster="a",state="paused"}', value: 1}
          - {labels: '{alertname="DroverClusterDown",cluster="d"}', value: 1}
          - {labels: '{alertname="DroverClusterDown",cluster="e"}', value: 1}
          - {labels: '{alertname="DroverClusterDegraded",cluster="a"}', value: 1}
          - {labels: '{alertname="DroverClusterUnknown",cluster="f"}', value: 1}
          - {labels: '{alertname="DroverClusterHeldBack",cluster="f"}', value: 1}
          - {labels: '{alertname="DroverCampaignWaiting",cluster="c"}', value: 1}
          - {labels: '{alertname="DroverHostAway",host="h1"}', value: 1}
          - {labels: '{alertname="DroverEngineDown",host="h2"}', value: 1}
          - {labels: '{alertname="DroverControllerLimited"}', value: 1}
          - {labels: '{alertname="DroverStandbyNotReady",name="ctl2:7441"}', value: 1}
          - {labels: '{alertname="DroverNotificationsWait",target="ops"}', value: 1}
          - {labels: '{alertname="DroverNotifierDown",name="web"}', value: 1}
          - {labels: '{alertname="DroverCertificateEnds",host="h1",name="host h1"}', value: 1}
          - {labels: '{alertname="DroverCertificateEnds",name="operator web"}', value: 1}
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 72m
        exp_samples: []
  - interval: 1m
    input_series:
      - {series: 'drover_attention{kind="host_hold_overdue",severity="critical",cluster="a",name="h2"}', values: '1x5 stale'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing",alertname="DroverHostHoldOverdue"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="DroverHostHoldOverdue",cluster="a",host="h2"}', value: 1}
  # "new" was never backed up, "kept" once, a day after it began.
  - interval: 1h
    input_series:
      - {series: 'drover_backup_watch_start_timestamp_seconds{instance="new"}', values: '0x80'}
      - {series: 'drover_backup_watch_start_timestamp_seconds{instance="kept"}', values: '0x80'}
      - {series: 'drover_backup_success_timestamp_seconds{instance="kept"}', values: '_x24 86400x55'}
    alert_rule_test:
      - {eval_time: 48h, alertname: DroverNoBackup, exp_alerts: []}
      - eval_time: 49h
        alertname: DroverNoBackup
        exp_alerts:
          - exp_labels: &backup {severity: warning, instance: new}
            exp_annotations: &backup_text
              summary: The controller has not been backed up for two days
              description: Run drover-controller backup FILE, and schedule it daily.
              runbook_url: file:///usr/share/doc/drover-controller/docs/how-to/alerts.md#drovernobackup
      - eval_time: 73h
        alertname: DroverNoBackup
        exp_alerts:
          - {exp_labels: *backup, exp_annotations: *backup_text}
          - {exp_labels: {severity: warning, instance: kept}, exp_annotations: *backup_text}
