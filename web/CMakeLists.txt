drover_room(drover_web_server SOURCES server/http.cc server/pages.cc server/server.cc
  DEPENDS drover_base ZLIB::ZLIB)
drover_room(drover_web_bridge
  SOURCES bridge/calls.cc bridge/connect.cc bridge/controller.cc bridge/json.cc bridge/openapi.cc bridge/sequence.cc
          bridge/renewal.cc bridge/summaries.cc
  DEPENDS drover_control_proto drover_crypto drover_rpc drover_base)
drover_room(drover_web_signin SOURCES signin/door.cc signin/person.cc signin/sessions.cc
  DEPENDS drover_crypto drover_base)
drover_room(drover_web_config
  SOURCES config/command_line.cc config/config.cc config/notify.cc config/reader.cc config/secret.cc
  DEPENDS drover_args drover_base drover_yaml)
drover_room(drover_web_notify
  SOURCES
    notify/asking.cc notify/curl_sender.cc notify/follower.cc notify/mail.cc notify/memory.cc notify/notice.cc
    notify/notifier.cc notify/observer.cc notify/pack.cc notify/queue.cc notify/signing.cc notify/words.cc
  DEPENDS drover_web_bridge drover_control_proto drover_crypto drover_metrics drover_base CURL::libcurl)
drover_room(drover_web_site
  SOURCES
    site/access.cc site/answers.cc site/event_texts.cc site/metrics.cc site/relay.cc site/seats.cc site/shared_reading.cc
    site/site.cc
  DEPENDS drover_web_bridge drover_web_server drover_web_signin)

add_subdirectory(pages)

drover_program(drover-web portable SOURCES main.cc DEPENDS drover_web_site drover_web_notify drover_web_config drover_web_pages)
