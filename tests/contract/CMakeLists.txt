drover_test(drover_store_contract_test contract
  SOURCES campaign_contract.cc store_contract.cc store_contract_test.cc token_contract.cc
  DEPENDS drover_memory_store drover_store)
