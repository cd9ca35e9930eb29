drover_test(web_test unit
  SOURCES
    client.cc config_notify_test.cc config_test.cc fake_controller.cc notify/follower_test.cc openapi_test.cc
    proxy_test.cc served_site.cc server_test.cc signin_test.cc site_test.cc walk_test.cc ../../golden/golden.cc
  DEPENDS drover_web_site drover_web_notify drover_web_config drover_api)

drover_test(web_notify_test unit
  SOURCES
    notify/asking_test.cc notify/notifier_test.cc notify/observer_test.cc notify/pack_test.cc notify/queue_test.cc
    notify/sender_test.cc
  DEPENDS drover_web_notify drover_web_server)
