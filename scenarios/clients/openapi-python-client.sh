#!/bin/bash
# A client that is generated from the OpenAPI document of a controller understands the answers of that controller.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool openapi-python-client
start_clients_site
TOKEN=$(token alice)
export TOKEN
http GET /openapi/v3 -H "X-SLURM-USER-TOKEN: $TOKEN"
got '(.paths, .components.schemas) |= with_entries(select(.key | contains("v0.0.45")))' >api.json
echo 'post_hooks: []' >no-formatter.yml
must openapi-python-client generate --path api.json --meta none --output-path generated --config no-formatter.yml
must_pass use_generated_client.py
