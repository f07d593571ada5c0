-- An example of a submit filter. Put it beside slurm.conf, set JobSubmitPlugins=lua, and run "scontrol reconfigure".
-- Try it first: muster filter test job_submit.lua --last 100

local DEFAULT_MINUTES = 60
local INTERACTIVE_MINUTES = 480
local CPUS_PER_GPU = 16
local GPU_PARTITION = 'gpu'
local RENAMED = { batch = 'main', gpus = GPU_PARTITION }
local RETIRED_FEATURES = { 'sandybridge', 'k80' }

local function given(number, unset, default)
  if number == unset then return default end
  return number
end

local function gpus_in(list)
  local count = 0
  for item in (list or ''):gmatch('[^,]+') do
    if item:find('^gres/gpu') then count = count + (tonumber(item:match('[:=](%d+)$')) or 1) end
  end
  return count
end

local function gpus_of(job)
  local nodes = given(job.min_nodes, slurm.NO_VAL, 1)
  local tasks = given(job.num_tasks, slurm.NO_VAL, nodes)
  local sockets = nodes * given(job.sockets_per_node, slurm.NO_VAL16, 1)
  return math.max(
    gpus_in(job.tres_per_job),
    nodes * gpus_in(job.tres_per_node),
    tasks * gpus_in(job.tres_per_task),
    sockets * gpus_in(job.tres_per_socket)
  )
end

local function choose_partition(job, partitions)
  local renamed = RENAMED[job.partition]
  if renamed and partitions[renamed] then
    slurm.log_user('the partition %s is now called %s', job.partition, renamed)
    job.partition = renamed
  elseif job.partition == nil and gpus_of(job) > 0 and partitions[GPU_PARTITION] then
    job.partition = GPU_PARTITION
  elseif job.partition == nil then
    for name, partition in pairs(partitions) do
      if partition.flag_default == 1 then job.partition = name end
    end
  end
end

local function check_time(job, partitions)
  local partition = partitions[job.partition]
  if job.time_limit == slurm.NO_VAL then
    job.time_limit = math.min(DEFAULT_MINUTES, partition and partition.max_time or DEFAULT_MINUTES)
  end
  -- Only a batch job has a script. An external job stands for pods.
  if job.script == nil and not job.external and job.time_limit > INTERACTIVE_MINUTES then
    slurm.log_user('an interactive job runs for at most %d hours', INTERACTIVE_MINUTES / 60)
    return slurm.ESLURM_INVALID_TIME_LIMIT
  end
end

local function check_gpus(job)
  local gpus = gpus_of(job)
  if job.partition == GPU_PARTITION and gpus == 0 then
    slurm.log_user('a job in the partition %s needs a GPU: add --gpus=1', GPU_PARTITION)
    return slurm.ESLURM_INVALID_GRES
  end
  if gpus > 0 and job.min_cpus > gpus * CPUS_PER_GPU then
    slurm.log_user('a job gets at most %d CPUs for each GPU', CPUS_PER_GPU)
    return slurm.ESLURM_INVALID_CPU_COUNT
  end
end

local function check_features(job)
  for _, feature in ipairs(RETIRED_FEATURES) do
    if (job.features or ''):find(feature, 1, true) then
      slurm.log_user('the nodes with %s are retired', feature)
      return slurm.ESLURM_INVALID_FEATURE
    end
  end
end

local function check_memory(job)
  if job.min_mem_per_node == 0 and job.shared ~= slurm.JOB_SHARED_NONE then
    slurm.log_user('--mem=0 takes all memory of a node, so the job gets whole nodes')
    job.shared = slurm.JOB_SHARED_NONE
  end
end

function slurm_job_submit(job, partitions, uid)
  for _, rule in ipairs { choose_partition, check_time, check_gpus, check_features, check_memory } do
    local refusal = rule(job, partitions)
    if refusal then
      slurm.log_info('a job of %s, sent by uid %d, is refused', job.user_name, uid)
      return refusal
    end
  end
  return slurm.SUCCESS
end

function slurm_job_modify(change, job, partitions, uid)
  if uid ~= 0 and change.partition then
    slurm.log_user('job %d cannot move: submit it again', job.job_id)
    return slurm.ESLURM_ACCESS_DENIED
  end
  return check_features(change) or slurm.SUCCESS
end
