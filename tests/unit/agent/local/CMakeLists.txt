drover_test(agent_local_test unit SOURCES local_test.cc DEPENDS drover_agent_local)
