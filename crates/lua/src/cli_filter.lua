-- How the table `slurm` differs in cli_filter.lua.
local native = ...
local stored = {}

function slurm.json_cli_options() return (native.read('json', 'options')) end
function slurm.json_env() return (native.read('json', 'environment')) end
function slurm.cli_store(offset, text) stored[tostring(offset)] = text and tostring(text) end
function slurm.cli_retrieve(offset) return stored[tostring(offset)] end

slurm.user_msg = nil
function slurm.log_user() error('cli_filter.lua has neither log_user nor user_msg: use slurm.log_info', 2) end
