drover_test(attention_test unit SOURCES evaluate_test.cc own_access_test.cc DEPENDS drover_attention)
