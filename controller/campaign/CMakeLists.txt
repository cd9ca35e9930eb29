drover_room(drover_campaign
  SOURCES
    asking.cc
    engine.cc
    expected.cc
    holding.cc
    line.cc
    results.cc
    soak.cc
    step.cc
  DEPENDS drover_rollout drover_base)
