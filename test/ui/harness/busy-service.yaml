# Each push of busy-service.ts becomes a segment, so all of them end up in one block.
metastore:
  levels:
    - { maxblocks: 40, maxage: 10m }
