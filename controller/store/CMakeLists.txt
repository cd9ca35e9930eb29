drover_room(drover_store
  SOURCES
    attention.cc
    backup.cc
    backup_note.cc
    campaigns.cc
    clusters.cc
    convert_campaign.cc
    convert_enums.cc
    convert_rollout.cc
    codec.cc
    data_folder.cc
    database.cc
    entries.cc
    earlier_records.cc
    epochs.cc
    fleet.cc
    open_store.cc
    operators.cc
    records.cc
    rollouts.cc
    schema.cc
    timings.cc
    vitals.cc
  DEPENDS drover_campaign drover_rollout drover_base
  PRIVATE_DEPENDS drover_store_proto)
