drover_agent_package_copy: /var/cache/drover-agent{{ drover_agent_package | splitext | last }}
