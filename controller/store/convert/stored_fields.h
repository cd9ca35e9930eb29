// The fields of each stored struct, listed once for saving, loading and the round-trip test.
//
// A field is stored in the message field of the same name, with "_ms" for a time or a duration. A
// struct without such a field is flattened into its parent. "Only N names provided for structured
// binding" means that a struct has a new field: list it here and add it to proto/drover/store/v1.
#ifndef DROVER_CONTROLLER_STORE_CONVERT_STORED_FIELDS_H_
#define DROVER_CONTROLLER_STORE_CONVERT_STORED_FIELDS_H_

#include <boost/preprocessor/seq/enum.hpp>
#include <boost/preprocessor/seq/transform.hpp>
#include <boost/preprocessor/variadic/to_seq.hpp>
#include <tuple>

#include "controller/campaign/campaign.h"
#include "controller/rollout/event.h"
#include "controller/rollout/rollout.h"

namespace drover::store {

template <typename Struct>
struct StoredFields {};

template <typename Struct>
concept HasFields = requires {
  StoredFields<Struct>::kNames;
};

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names
#define DROVER_MEMBER(unused, object, name) object.name
#define DROVER_STORED(Struct, ...)                                                              \
  template <>                                                                                   \
  struct StoredFields<Struct> {                                                                 \
    static constexpr char kNames[] = #__VA_ARGS__;                                              \
    static void ListsAll(const Struct& self) {                                                  \
      [[maybe_unused]] const auto& [__VA_ARGS__] = self;                                        \
    }                                                                                           \
    static auto Of(auto& self) {                                                                \
      return std::tie(BOOST_PP_SEQ_ENUM(                                                        \
          BOOST_PP_SEQ_TRANSFORM(DROVER_MEMBER, self, BOOST_PP_VARIADIC_TO_SEQ(__VA_ARGS__)))); \
    }                                                                                           \
  };
// NOLINTEND(bugprone-macro-parentheses)

DROVER_STORED(rollout::CheckProblem, evidence, remedy)
DROVER_STORED(rollout::CheckResult, id, title, verdict, evidence, remedy, waived_by, waived_reason,
              not_checked, subjects, problems, runs_later, needs_admin_certificate, needs_login)
DROVER_STORED(rollout::Waiver, check, reason, by)
DROVER_STORED(rollout::MemberSpec, host, project, service, node)
DROVER_STORED(rollout::CompanionSpec, host, project, service, image)
DROVER_STORED(rollout::RepositorySpec, repository, type, settings, shared_folder, auto_folder,
              is_optional)
DROVER_STORED(rollout::TlsSpec, ca, client_certificate, client_key, server_name, trust_agent)
DROVER_STORED(rollout::AuthSpec, username, password_file)
DROVER_STORED(rollout::Rules, max_unavailable, join_timeout, recover_stall, snapshot_stall,
              stop_timeout, pull_timeout, pause_after, recovery_concurrency,
              max_unavailable_percent, whole_zones, min_copies, request_timeout, connect_timeout,
              min_healthy_time)
DROVER_STORED(rollout::ServiceSpec, image, url, steady, no_data)
DROVER_STORED(rollout::Window, days, from, to, zone)
DROVER_STORED(rollout::HooksSpec, around, verify)
DROVER_STORED(rollout::ClusterSpec, name, endpoints, tls, auth, snapshot, members, companions,
              service, rules, labels, stay, windows, external_files, hooks)
DROVER_STORED(rollout::DrainRequest, host, rollouts, reason, duration, action, always,
              booted_before, campaign, earlier_snapshot, outage, hides_cluster)
DROVER_STORED(rollout::BackupContents, inventory, settings, policies, images, is_copy)
DROVER_STORED(rollout::Takeover, rollout, settings, policies, exclusions, transient)
DROVER_STORED(rollout::PlanRequest, cluster, kind, strategy, to_version, image, adopt, members,
              accept_downtime, follow_path, via, final_version, accept_no_return, waivers, undoes,
              tier, own_backup, image_pattern, from_files, wait_for_window, drain, any_strategy,
              leave_failed, unattended, resolved, target_notes, lookup, rejected_elsewhere,
              earlier_releases, companion_images, repair, min_healthy_time, companions_only,
              backup_only, restored, takeover, min_release_age, discard_writes, campaign,
              accept_loss, without_repository)
DROVER_STORED(rollout::ReleaseLookup, incomplete, held_back, reason, rejected, supersedes, series,
              release)
DROVER_STORED(rollout::OwnBackup, name, reason, by)
DROVER_STORED(rollout::InventorySection, objects, error)
DROVER_STORED(rollout::ShardMark, operations, term, history)
DROVER_STORED(rollout::IndexMarks, uuid, created, shards, is_system, revision, settings_version)
DROVER_STORED(rollout::WriteMarks, is_read, indexes)
DROVER_STORED(rollout::Inventory, at, sections, repositories, documents, created, sections_at_stop,
              marks, marks_at_stop, linked_shards)
DROVER_STORED(rollout::Loss, object, reason, documents, can_retry)
DROVER_STORED(rollout::FailedRollback, reason, losses, command, down_since)
DROVER_STORED(rollout::Undo, rollout, tier, loss, lossy, settings, policies, exclusions, operations,
              copies, restore, basis, start_uuid, expected, reverts, nothing_pending, first_attempt,
              documents_of_first_attempt, goal, attempt_has_served, present_indexes, transient,
              failed)
DROVER_STORED(rollout::HopNeed, kind, text, names)
DROVER_STORED(rollout::Hop, from, to, needs)
DROVER_STORED(rollout::SnapshotOrigin, rollout, cluster_uuid, from_version, to_version, settings,
              policies, images, mixed_versions)
DROVER_STORED(rollout::PlannedMember, name, host, project, service, node_id, roles, from_image,
              to_image, elected_manager, batch, note, cold_copy, data_path, volume, more_data_paths,
              image_id, stop_grace, along, kept_out, to_version, to_image_id, retains_image,
              restores_image, added, checks_start, home, baseline, no_return, needed_plugins,
              tracked_file, container, recreates, data_was_replaced, had_no_data, data_version,
              repo_paths, was_down)
DROVER_STORED(rollout::NodeAccess, security, tls)
DROVER_STORED(rollout::NodeBaseline, endpoint, port_open, cluster_name, certificate_issuer, plugins,
              access)
DROVER_STORED(rollout::KeptOut, rule, other, reason)
DROVER_STORED(rollout::RepositoryView, name, type, exists, settings, verified, verified_node_ids,
              verify_error)
DROVER_STORED(rollout::Plan, id, request, spec, from_version, members, companions, others, batches,
              checks, repository, backup, snapshot, own_repository, repositories_in_use,
              observed_nodes, documents, expected, expected_from, created_at, created_by,
              fingerprint, adopted, downtime_of, downtime, homeless, hops, undo, managers_answer,
              slowed_by, mixed_versions, snapshot_cost, preparation, observed_shards,
              returns_to_service, stored_indexes, last_upgrade, min_healthy_time, restore_obstacles,
              pauses_while_free, links, no_links)
DROVER_STORED(rollout::SnapshotCost, total_bytes, copy_bytes, expected, basis)
DROVER_STORED(rollout::HomelessReplicas, index, shard, replicas)

DROVER_STORED(rollout::Hold, cause, campaign, by, denied_by, reason)
DROVER_STORED(rollout::WaitCondition, kind, subject)
DROVER_STORED(rollout::Wait, reason, since, until, ends_when, before, before_since, told)
DROVER_STORED(rollout::CellTimes, started_at, ended_at, failed, text, bytes_done, bytes_total)
DROVER_STORED(rollout::MemberFailure, step, reason, evidence, log_lines, aftermath, other_data,
              cause, root_cause, newer_data)
DROVER_STORED(rollout::MemberRestoring, examined, awaited, fate)
DROVER_STORED(rollout::NodeState, stopped_, renewed_, former_, file_uncertain_, volume_changed_,
              new_image_, ran_before_stop_, restarted_)
DROVER_STORED(rollout::NodeBackup, cold_copy_, copied_at_)
DROVER_STORED(rollout::ReturnBackup, state_, name_, error_)
DROVER_STORED(rollout::MemberState, step, cells, prefetched, digest, image_id, version, set_image,
              node, unclean_stop, crashed, backup, aside, container, skipped, held, restoring,
              progress_mark, progress_at, wait, failure, attempts, late_stops, step_since,
              operated_at, join_error, join_fault, booting, start_check, return_step, half_restored,
              return_backup, watch, new_security, closed)
DROVER_STORED(rollout::NodeWatch, serving_since, silent_since, retried_at, needs_restart,
              endpoint_was_down)
DROVER_STORED(rollout::StartCheck, verdict, evidence, remedy, has_started, needs_login)
DROVER_STORED(rollout::RecordedSetting, name, before, now, changed, ours)
DROVER_STORED(rollout::VotingExclusion, node, set)
DROVER_STORED(rollout::SnapshotProgress, state, shards_done, shards_total, shards_failed,
              bytes_done, bytes_total, started_at, ended_at, progress_at, name, outdated, discarded,
              caveat)
DROVER_STORED(rollout::PullImage, service, image, local, retain_as, restore)
DROVER_STORED(rollout::SetImage, service, image, expect, along, or_leave)
DROVER_STORED(rollout::RestoreFile, operation_id)
DROVER_STORED(rollout::Kept, paths, image, image_id, in_file, data_was_replaced, version)
DROVER_STORED(rollout::StopService, service, timeout, process, kept, by_engine)
DROVER_STORED(rollout::UpService, service, recreate, kept, or_former, former, backup, closed,
              without_jobs, bootstrap)
DROVER_STORED(rollout::CopyVolume, service, path, name, or_configured, purpose, watermark)
DROVER_STORED(rollout::ReleaseBackup, service, name)
DROVER_STORED(rollout::RestoreVolume, service, path, name, aside, shards)
DROVER_STORED(rollout::SetAsideVolume, service, path, name)
DROVER_STORED(rollout::RunHook, name, part, cluster, node, service, key, serving)
DROVER_STORED(rollout::TrialStart, service, image, data_paths, empty_data, backup, timeout, closed)
DROVER_STORED(rollout::CompareVolume, service, name, use)
DROVER_STORED(rollout::RestoreContainer, volume, image_id, keep_data, unless)
DROVER_STORED(rollout::AwaitAnswer, service, port, path, timeout)
DROVER_STORED(rollout::OperationOrder, id, host, project, verb, deadline, begin_by)
DROVER_STORED(rollout::ObserveWorld, with_hosts, with_repository, with_explanation, with_images,
              with_operations, with_way_back, with_inventory, with_routing)
DROVER_STORED(rollout::StartOperation, order)
DROVER_STORED(rollout::CancelOperation, host, operation)
DROVER_STORED(rollout::TakeSnapshot, repository, name, parent)
DROVER_STORED(rollout::DeleteSnapshot, repository, name, with_repository)
DROVER_STORED(rollout::PutSettings, persistent, transient)
DROVER_STORED(rollout::Flush, times)
DROVER_STORED(rollout::RetryFailedShards, only_unassigned)
DROVER_STORED(rollout::RegisterRepository, name, type, settings)
DROVER_STORED(rollout::RestoreSnapshot, repository, snapshot, indices, global_state, rest)
DROVER_STORED(rollout::RestoreMetadata, repositories, closed_indices, without_policies,
              settings_versions)
DROVER_STORED(rollout::CopyWrites, stage)
DROVER_STORED(rollout::AddVotingExclusion, nodes)
DROVER_STORED(rollout::StopPolicies, names)
DROVER_STORED(rollout::StartPolicies, names)
DROVER_STORED(rollout::HealthCondition, nodes, status, no_initializing_shards, no_relocating_shards)
DROVER_STORED(rollout::AwaitHealth, condition, timeout, avoid_nodes)
DROVER_STORED(rollout::ReadNodes, with_health)
DROVER_STORED(rollout::ReadContainer, host, project, service, fresh, url)
DROVER_STORED(rollout::ReadLog, host, project, service, lines)
DROVER_STORED(rollout::SetTimer, at)
DROVER_STORED(rollout::Outstanding, id, action, member)
DROVER_STORED(rollout::Record, kind, member, host, text, fields)
DROVER_STORED(rollout::RollingState, flushed, rerouted, observed_at, window_opens)
DROVER_STORED(rollout::FinishingState, metadata_restored)
DROVER_STORED(rollout::RestoringState, looked, restore_since, pause_by)
DROVER_STORED(rollout::BackupSet, name, paths, taken_at, operations)
DROVER_STORED(rollout::OfflineBackupState, copies_taken_at, copies_outdated, operations_provisional,
              operations_lost, restored)
DROVER_STORED(rollout::LinkedBackups, stage, set, routing, attempts, error, ended_at)
DROVER_STORED(rollout::VolumeBackups, copies_, operations_, offline_backups_, links_)
DROVER_STORED(rollout::MembershipChanges, added_nodes, removed_nodes)
DROVER_STORED(rollout::ReturnState, obstacle, kept, edited_files, repetitions)
DROVER_STORED(rollout::StackProblem, text, command, host, project, service, write_target)
DROVER_STORED(rollout::StackState, started, waiting_since, problems)
DROVER_STORED(rollout::Prospects, rollback_tier, skip_obstacles)
DROVER_STORED(rollout::Downtime, from, until)
DROVER_STORED(rollout::OutcomeSummary, routine, documents, indexes, downtime, written_indexes)
DROVER_STORED(rollout::DrainState, stage, gate_passed_at, confirmed_at, drained_at, until,
              had_map_count, host_problem, action, action_result, boot_id)
DROVER_STORED(rollout::RefillState, repository_registered, restored_groups, awaits_primaries)
DROVER_STORED(rollout::PendingCleanup, settings_, exclusions_, stopped_policies_, policies_stopped_,
              transient_, transient_lost_)
DROVER_STORED(rollout::MemberHooks, stage, next, failures, refusals, operation, not_before)
DROVER_STORED(rollout::PendingUndo, hook, key, node, node_id, host, project, service, due_since,
              serving, next_try, left_out, unverified, error, output)
DROVER_STORED(rollout::HookState, members, pending, timeouts)
DROVER_STORED(rollout::CopyResult, finished, losses, of_plugins, copied, deleted, objects, notes)
DROVER_STORED(rollout::RetainedWrites, progress_, nodes_, copy_, restored_, backup_, was_opened_,
              is_exact_)
// The plan, the checks and the inventory have rows of their own.
DROVER_STORED(rollout::Rollout, id, plan, phase, resume_phase, after_restore, reason, holds,
              refused, changes, batch, members, companions, cleanup, hooks, clear_archived,
              lost_settings, no_return_announced, snapshot, snapshot_done, rolling, restoring,
              drain, attempts, progress_at, progress_mark, settle_until, health, wait, outstanding,
              lost_hosts, rollback, finishing, refill, new_uuid, interrupted_tasks, next_action,
              sequence, created_at, started_at, ended_at, started_by, outcome, checks, inventory,
              backups, membership, returning, stack, summary, reported_changes, prospects, writes)

DROVER_STORED(campaign::Amount, number, percent)
DROVER_STORED(campaign::Wave, name, soak, ask, soaked, soak_passed)
DROVER_STORED(campaign::Partner, name, apart)
DROVER_STORED(campaign::Limits, clusters, hosts, failed, unreachable)
DROVER_STORED(campaign::ClusterState, name, wave, apart, standing, reason, since, from, runs, hops,
              plan, hosts, attempt, settling, misses, downtime_approved, touched, open, held,
              pending, seen, accepted, opens_at, followed, began_at, wait, retry_at, pause,
              denied_by, asked_by, skipped, damaged, up_to_date, lookup)
DROVER_STORED(campaign::Campaign, id, wanted, selector, waves, limits, check, clusters, partners,
              phase, reason, wave, approved, passed, retried, refusals, hold_all, sample,
              unanswered, sampled_at, next_look, wake, sequence, created_at, started_at, ended_at,
              started_by, asked_by)

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_CONVERT_STORED_FIELDS_H_
