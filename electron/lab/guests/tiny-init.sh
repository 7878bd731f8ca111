#!/bin/sh
trap 'exit 0' PWR TERM
seconds=0
while :; do
  seconds=$((seconds + 1))
  echo "$seconds" > /seconds
  sleep 1 &
  wait $!
done
