#!/usr/bin/env bash
# Ensures that the Studio's tests have a browser. If ROOKERY_BROWSER is not set and none is on PATH,
# installs Debian's Chromium, which requires root.
set -euo pipefail

[ -z "${ROOKERY_BROWSER:-}" ] || exit 0
for name in chromium chromium-browser google-chrome google-chrome-stable chrome; do
	! command -v "$name" >/dev/null || exit 0
done
if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
	apt-get update -qq || true # the existing package lists may be sufficient
	apt-get install -y -qq --no-install-recommends chromium >/dev/null
	exit 0
fi
echo "the Studio's tests need Chromium or Chrome: install one, or name it in ROOKERY_BROWSER" >&2
exit 1
