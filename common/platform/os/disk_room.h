/*
 * disk_room - how much room is left for what a node has to write, on whichever disks that is.
 */
#ifndef APM2_DISK_ROOM_H
#define APM2_DISK_ROOM_H

#include <stddef.h>
#include <stdint.h>

/* PostgreSQL stops when it cannot add a file of its log, of 16 MiB. */
#define DISK_FULL_BYTES (32ull * 1024 * 1024)

struct disk_room {
    uint64_t free_bytes;
    bool lacks_files;  /* there is room, but for no further file */
    bool is_read_only; /* as this process sees it */
};

/* False: `dir` cannot be looked at. */
bool disk_room_of(const char *dir, struct disk_room *ret_room);
bool disk_is_full(const struct disk_room *room);

/* The folder in which a file lies. */
void disk_folder_of(const char *file, char *ret_dir, size_t capacity);

/* Where the node's PostgreSQL keeps its data, as far as others than its administrators know: in a
 * development cluster beside data_dir, in containers inside it, and on Debian all servers in one
 * place. */
void disk_of_database(const char *data_dir, char *ret_dir, size_t capacity);

#endif
