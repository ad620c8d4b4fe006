#!/usr/bin/env bash
# Checks that the compiler can inline each function in tools/inlined.txt. One added statement can
# exceed the inlining budget, and no other check would detect it.
set -euo pipefail
cd "$(dirname "$0")/.."

list_functions() { grep -v '^#' tools/inlined.txt; }
# With -m=2, the compiler prints for each function whether it can be inlined, and at which cost. The
# compiler's budget is a cost of 80.
report=$(go build -gcflags='-m=2 -dwarf=false' $(list_functions | awk '{print "./" $1}' | sort -u) 2>&1 | grep -E ': (can|cannot) inline ' | cut -c1-300)
failed=0
while read -r package function; do
	line=$(grep -E "$package/[^/]+\.go:" <<<"$report" | grep -F -e "can inline $function with" -e "cannot inline $function:" | head -n 1 || true)
	case $line in
	*": can inline "*) printf '%-28s %-24s %s\n' "$package" "$function" "$(grep -oE 'cost [0-9]+' <<<"$line" | head -n 1) of 80" ;;
	*)
		echo "$package $function is not inlined: ${line:-there is no such function}" >&2
		failed=1
		;;
	esac
done < <(list_functions)
exit $failed
