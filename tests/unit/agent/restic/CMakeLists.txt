drover_test(agent_restic_test unit SOURCES restic_test.cc DEPENDS drover_restic)
