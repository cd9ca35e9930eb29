drover_room(drover_volumes
  SOURCES backup_contents.cc backup_cost.cc cold_copy.cc descriptor.cc entry_copy.cc kept_record.cc kept_volumes.cc linked_tree.cc manifest.cc
          node_metadata.cc piece_line.cc translog.cc tree_copy.cc tree_digest.cc tree_look.cc
  DEPENDS drover_base drover_crypto)
drover_optimize(drover_volumes)
