# For scenarios that compare what the programs print with operating/surface.txt.
# shellcheck shell=bash

# json_facts COMMAND: the keys of the JSON on the input, and the types of their values.
json_facts() {
  jq -r --arg of "muster $1" 'paths as $path | select($path[-1] | type == "string") | ($path | map(strings) | join(".")) as $key
    | "json \($of): \($key)", (getpath($path) | values | "type \($of): \($key) \(type)")' >>facts
}
