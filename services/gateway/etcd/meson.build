subdir('message')

gateway_api_sources += files(
  'message/etcd_arena.c', 'message/etcd_error.c', 'message/etcd_json.c', 'message/etcd_message.c',
  'store/etcd_index.c', 'store/etcd_pool.c', 'store/etcd_store.c',
  'plan/etcd_choice.c', 'plan/etcd_edits.c', 'plan/etcd_entry.c', 'plan/etcd_large_writes.c',
  'plan/etcd_beat.c', 'plan/etcd_op.c',
  'plan/etcd_parse.c', 'plan/etcd_plan.c', 'plan/etcd_response.c', 'plan/etcd_rights.c',
  'plan/etcd_rows.c',
  'mirror/etcd_budget.c', 'mirror/etcd_follower.c', 'mirror/etcd_horizon.c', 'mirror/etcd_load.c',
  'mirror/etcd_mirror.c', 'mirror/etcd_mirrors.c', 'mirror/etcd_past.c', 'mirror/etcd_survey.c',
  'hub/etcd_hub.c', 'hub/etcd_ranges.c', 'hub/etcd_replay.c',
  'request/etcd_redirect.c', 'request/etcd_request.c',
  'steps/etcd_owner_check.c',
  'steps/etcd_fallback.c', 'steps/etcd_cursor.c', 'steps/etcd_grant.c', 'steps/etcd_queue.c',
  'steps/etcd_reads.c', 'steps/etcd_old_range.c', 'steps/etcd_run.c', 'steps/etcd_split_delete.c',
  'steps/etcd_totals.c', 'steps/etcd_lock_wait.c',
  'steps/etcd_watcher.c',
  'calls/etcd_compaction.c', 'calls/etcd_election.c', 'calls/etcd_health.c',
  'calls/etcd_keep_alive.c', 'calls/etcd_kv.c', 'calls/etcd_lease.c', 'calls/etcd_lock.c',
  'calls/etcd_server.c', 'calls/etcd_watch.c',
  'etcd.c',
)
