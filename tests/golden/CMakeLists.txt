drover_test(golden_test golden
  SOURCES cli_golden_test.cc cli_backup_golden_test.cc cli_batches_golden_test.cc cli_short_golden_test.cc
          cli_fixtures.cc cli_rollout_fixtures.cc golden.cc
  DEPENDS drover_cli)
