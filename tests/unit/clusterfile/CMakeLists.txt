drover_test(cluster_file_test unit
  SOURCES cluster_file_test.cc endpoints_test.cc labels_test.cc service_file_test.cc windows_test.cc writer_test.cc
  DEPENDS drover_cluster_file)
