include(host_add/Embed.cmake)

drover_room(drover_cli
  SOURCES
    answers.cc app.cc watch/campaign_watch.cc completion.cc connection.cc context.cc watch/follower.cc watch/hops_watch.cc
    interrupts.cc output.cc
    watch/drain_watch.cc examples.cc progress.cc watch/screen.cc
    curl_command.cc saved_requests.cc session.cc suggest.cc text_file.cc watch/watch.cc watch/watch_output.cc
    commands/campaigns/campaign.cc commands/campaigns/waves.cc commands/clusters/cluster.cc commands/fleet/events.cc
    commands/fleet/host.cc commands/clusters/index.cc commands/fleet/leftovers.cc
    commands/fleet/logs.cc commands/fleet/metrics.cc commands/fleet/operator.cc commands/rollouts/plan.cc
    commands/rollouts/plan_args.cc commands/clusters/restore.cc commands/rollouts/rollout.cc commands/rollouts/rollout_list.cc
    commands/campaigns/several.cc commands/clusters/snapshot.cc commands/rollouts/start_plan.cc commands/fleet/status.cc
    commands/clusters/rehearse.cc search_file.cc
    render/campaign.cc render/checks.cc render/event.cc render/format.cc render/line.cc render/listings.cc
    render/member_grid.cc render/operators.cc render/outlook.cc render/plan.cc render/rehearsal.cc render/rollout.cc
    render/attention.cc render/downtime.cc render/drain.cc render/setup.cc render/status.cc render/table.cc render/text.cc
    render/service_names.cc render/short/short_ending.cc render/short/short_plan.cc render/short/step_log.cc
    commands/rollouts/follow_route.cc commands/rollouts/rollback.cc commands/rollouts/keep_writes.cc render/kept_writes.cc help.cc
    commands/rollouts/repair.cc render/repair.cc local/stopped_project.cc
    commands/clusters/cluster_access.cc commands/clusters/cluster_apply.cc commands/clusters/cluster_now.cc render/verdict.cc
    commands/rollouts/keep_backups.cc commands/campaigns/outdated.cc
    unattended/failed_rollout.cc unattended/final_health.cc unattended/last_run.cc unattended/unattended.cc
    backup/backup.cc backup/failed_uploads.cc backup/restic.cc backup/restore.cc
    commands/fleet/controller.cc commands/fleet/host_maintenance.cc commands/fleet/token.cc
    local/access_change.cc local/calls.cc local/cluster_file.cc local/hints.cc local/local.cc local/login.cc local/planning.cc
    local/policy.cc
    local/process.cc local/programs.cc local/project.cc local/registry.cc local/startup.cc local/supervisor.cc
    local/data_move.cc local/default_mode.cc commands/rollouts/move_first.cc
    host_add/cluster_plan.cc host_add/clusters.cc host_add/command.cc host_add/controller_service.cc host_add/examine.cc
    host_add/facts.cc host_add/host.cc host_add/install.cc host_add/plan.cc host_add/remote_shell.cc host_add/report.cc
    host_add/retired_nodes.cc host_add/ssh.cc host_add/this_machine.cc ${CMAKE_CURRENT_BINARY_DIR}/embedded.cc rollout_type.cc
    render/short/wait_log.cc
  DEPENDS drover_args drover_control_proto drover_rpc drover_crypto drover_base drover_yaml)

drover_program(drover static SOURCES main.cc DEPENDS drover_cli)
