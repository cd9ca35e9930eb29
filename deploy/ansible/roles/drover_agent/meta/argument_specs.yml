argument_specs:
  main:
    short_description: Install drover-agent, write its policy and enroll the host
    # drover_agent_token is left out, so that a validation error cannot print it.
    options:
      drover_agent_controller:
        description: HOST:PORT that the agent connects to.
        type: str
        required: true
      drover_agent_policy:
        description: The contents of /etc/drover/agent.yaml.
        type: dict
        required: true
      drover_agent_package:
        description: The agent's .deb or .rpm on the control node. Empty if it is installed already.
        type: str
      drover_agent_name:
        description: The host's name in Drover.
        type: str
