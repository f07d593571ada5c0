# AMD's real libraries, and eight made-up GPUs for them. A scenario sources this file before scenario.sh, because the
# download needs the network.
# shellcheck shell=bash

AMD_CACHE=$(realpath -m "${CARGO_TARGET_DIR:-$(dirname "${BASH_SOURCE[0]}")/../../target}/amd-libraries")

# Unpacks both libraries of Debian forky, with all that they need. It installs nothing on this machine.
fetch_amd_libraries() {
  local work=$AMD_CACHE/download mirror package
  local apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=-
    -o "Dir::State=$work" -o Dir::State::status=/dev/null -o "Dir::Cache=$work")
  # shellcheck disable=SC2016 # apt expands it
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
  mkdir -p "$work"/{lists,archives}/partial || return 1
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] $mirror forky main" >"$work/sources.list"
  "${apt[@]}" update || return 1
  "${apt[@]}" install --download-only --no-install-recommends '^libamd-smi[0-9]+$' '^librocm-smi64-[0-9]+$' || return 1
  for package in "$work"/archives/*.deb; do dpkg -x "$package" "$work/root" || return 1; done
  mv "$work/root" "$AMD_CACHE/root" && rm -r "$work"
}

# Lays the libraries over those of the system, in the scenario's namespace. They need the C library that came with them.
# Sets AMD_LIBRARIES to their folder, in which the scenario may remove files.
mount_amd_libraries() {
  AMD_LIBRARIES=/usr/lib/$(uname -m)-linux-gnu
  cp -a "$AMD_CACHE/root$AMD_LIBRARIES" "$DIR/upper" && mkdir "$DIR/overlay" || exit 1
  mount -t overlay -o "lowerdir=$AMD_LIBRARIES,upperdir=$DIR/upper,workdir=$DIR/overlay" amd "$AMD_LIBRARIES" || exit 77
}

# Makes the files of the driver. GPU N has a load of N + 1 percent, and uses 1 GiB.
make_amd_gpus() {
  local gpu
  mkdir "$DIR/devices" && mount --rbind /dev "$DIR/devices" && mount -t tmpfs -o mode=755 dev /dev || exit 1
  ln -s "$DIR"/devices/* /dev/
  rm -f /dev/{dri,kfd,shm}
  mount -t tmpfs class /sys/class && mount -t tmpfs module /sys/module || exit 1
  mkdir -p /dev/{dri,shm} /sys/class/hwmon /sys/module/amdgpu
  echo live >/sys/module/amdgpu/initstate
  write_kfd_node 0 0 'cpu_cores_count 4' 'simd_count 0' 'location_id 0' 'drm_render_minor 0'
  for gpu in {0..7}; do make_amd_gpu "$gpu"; done
}

amd_gpu_folder() { echo "$DIR/pci/0000:1$1:00.0"; }

make_amd_gpu() {
  local folder name entry minor=$((128 + $1))
  folder=$(amd_gpu_folder "$1")
  mkdir -p "$folder/hwmon/hwmon$1"
  for name in "card$1" "renderD$minor"; do
    mkdir -p "/sys/class/drm/$name" "$folder/drm/$name"
    ln -s "$folder" "/sys/class/drm/$name/device"
    mknod -m 666 "/dev/dri/$name" c 1 3
  done
  for entry in vendor=0x1002 device=0x740f "unique_id=$(($1 + 1))" product_name=MI210 vbios_version=113-D67301-063 \
    "gpu_busy_percent=$(($1 + 1))" "mem_info_vram_total=$((64 << 30))" "mem_info_vram_used=$((1 << 30))" "hwmon/hwmon$1/name=amdgpu"; do
    echo "${entry#*=}" >"$folder/${entry%=*}"
  done
  set_amd_energy "$1" 1000000
  set_amd_number "$1" "$1"
}

# set_amd_energy GPU TICKS: writes gpu_metrics in its format 1.3. A tick is 15.3 microjoules.
set_amd_energy() {
  local file
  file=$(amd_gpu_folder "$1")/gpu_metrics
  perl -e 'print pack "S C C x12 S x6 Q x88", 120, 1, 3, @ARGV' $(($1 + 1)) "$2" >"$file.new" && mv "$file.new" "$file"
}

# set_amd_number GPU NUMBER: gives the GPU its place in the order of the runtime.
set_amd_number() {
  write_kfd_node $(($2 + 1)) $((1000 + $1)) 'cpu_cores_count 0' 'simd_count 416' "location_id $(((16 + $1) << 8))" \
    "unique_id $(($1 + 1))" "drm_render_minor $((128 + $1))" 'vendor_id 4098' 'device_id 29711'
}

# write_kfd_node NODE GPU_ID PROPERTY...
write_kfd_node() {
  local folder=/sys/class/kfd/kfd/topology/nodes/$1
  mkdir -p "$folder/io_links"
  echo "$2" >"$folder/gpu_id"
  echo made-up >"$folder/name"
  printf '%s\n' "${@:3}" 'domain 0' 'hive_id 0' 'mem_banks_count 0' 'caches_count 0' 'io_links_count 0' 'array_count 8' \
    'simd_arrays_per_engine 1' 'cu_per_simd_array 14' 'simd_per_cu 4' 'gfx_target_version 90010' >"$folder/properties"
}

if [ ! -d "$AMD_CACHE/root" ] && ! output=$(fetch_amd_libraries 2>&1); then
  echo "it needs AMD's libraries from Debian forky: ${output##*$'\n'}"
  exit 77
fi
