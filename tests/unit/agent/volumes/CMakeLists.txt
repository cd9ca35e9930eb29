drover_test(volumes_test unit
  SOURCES
    cold_copies_test.cc kept_volumes_test.cc linked_backup_test.cc live_copy_test.cc packaged_unit_test.cc piece_line_test.cc
    node_metadata_test.cc translog_test.cc tree_copy_test.cc
  DEPENDS drover_volumes)
drover_test(volumes_reflink_test contract
  SOURCES reflink_test.cc
  DEPENDS drover_volumes drover_process)
