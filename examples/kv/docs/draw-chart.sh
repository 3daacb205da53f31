#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Draws cold-start.svg from the cold-start table in performance.md.
set -euo pipefail

cd -- "$(dirname -- "${BASH_SOURCE[0]}")"
svg=$(awk -F '|' '
  function text(x, y, anchor, content) {
    printf "<text x=\"%d\" y=\"%d\" text-anchor=\"%s\">%s</text>\n", x, y, anchor, content
  }
  function rect(x, y, width, height, fill) {
    printf "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>\n", x, y, width, height, fill
  }
  function number(cell) {
    gsub(/[^0-9]/, "", cell)
    return cell + 0
  }
  # A cell without a number gets no bar.
  function bar(x, cell, fill,    height) {
    if (number(cell) == 0) return
    height = int(200 * number(cell) / highest)
    rect(x, 290 - height, 42, height, fill)
    text(x + 21, 285 - height, "middle", cell)
  }
  /^\|seconds of load\|/ { in_table = 1; split($0, heading); next }
  !/^\|/ { in_table = 0 }
  in_table && $2 ~ /^[0-9]/ {
    rows++
    label[rows] = $2
    for (series = 1; series <= 3; series++) {
      median = $(series + 2)
      sub(/ *[(].*/, "", median) # without the range
      cells[rows, series] = median
      if (number(median) > highest) highest = number(median)
    }
  }
  END {
    if (!highest) {
      print "draw-chart.sh: performance.md has no figures under |seconds of load|" > "/dev/stderr"
      exit 1
    }
    split("#1f6fb2 #9ecae1 #e69f00", color, " ")
    split("20 230 520", legend, " ")
    print "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"760\" height=\"345\" viewBox=\"0 0 760 345\" font-family=\"sans-serif\" font-size=\"12\">"
    rect(0, 0, 760, 345, "white")
    print "<text x=\"20\" y=\"28\" font-size=\"16\">Puts per second after a cold start, 64 clients</text>"
    for (series = 1; series <= 3; series++) {
      rect(legend[series], 42, 12, 12, color[series])
      text(legend[series] + 17, 53, "start", heading[series + 2])
    }
    for (row = 1; row <= rows; row++) {
      middle = 20 + 720 * (row - 0.5) / rows
      for (series = 1; series <= 3; series++) bar(middle - 21 + 46 * (series - 2), cells[row, series], color[series])
      text(middle, 308, "middle", label[row])
    }
    rect(20, 290, 720, 1, "#555")
    text(380, 332, "middle", "seconds of load")
    print "</svg>"
  }
' performance.md)
printf '%s\n' "$svg" >cold-start.svg
