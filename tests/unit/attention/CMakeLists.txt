drover_test(attention_test unit SOURCES evaluate_test.cc rollout_effects_test.cc own_access_test.cc DEPENDS drover_attention)
