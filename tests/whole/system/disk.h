/*
 * disk - a host's files, in memory.
 *
 * A power cut keeps any of the sectors that were written since their file's last sync. Of the
 * changes to names since the last sync of a folder, it keeps the oldest ones.
 */
#ifndef APM2_WHOLE_DISK_H
#define APM2_WHOLE_DISK_H

#include <errno.h>
#include <sys/types.h>

#include "tests/whole/system/job.h"

#define DISK_USER 1000

struct inode {
    struct disk *disk;
    struct inode *older;
    uint64_t number, changed_us;
    mode_t mode;
    size_t size, synced_size;
    uint8_t **pages; /* nullptr stands for zeros */
    size_t n_pages;
    struct old_page *old_pages;
    const struct descriptor *locked_by;
};

struct disk_name {
    struct disk_name *next;
    char *path;
    struct inode *inode; /* nullptr: the name does not exist now */
};

struct disk {
    struct disk_name *names;
    struct inode *inodes;
    struct old_name *old_names;

    uint32_t sync_us, slow_sync_us; /* the longest time that a sync takes */
    uint64_t slow_until_us, full_until_us;
    uint32_t writes_until_crash; /* 0: no crash is planned */
    bool crash_cuts_power;       /* otherwise it kills the writing process */
};

static inline int fail_with(int error)
{
    errno = error;
    return -1;
}

struct disk *disk_new(void);
struct inode *disk_find(const struct disk *disk, const char *path);
struct inode *disk_create(struct disk *disk, const char *path, mode_t mode);
/* Gives the inode the name `to`, and removes the name `from`, atomically. Either may be nullptr. */
void disk_rename(struct inode *inode, const char *from, const char *to);

size_t inode_read(const struct inode *inode, size_t at, void *ret_bytes, size_t size);
/* False: the disk is full. */
bool inode_write(struct inode *inode, size_t at, struct span bytes);
void inode_truncate(struct inode *inode, size_t size);
void inode_sync(struct inode *inode);

/* A planned crash happens here. */
void disk_before_write(struct disk *disk);
void disk_await_sync(struct disk *disk);

/* For the simulator itself. These take no time, never fail, and are durable. */
void disk_put(struct disk *disk, const char *path, const char *text);
void disk_remove_all(struct disk *disk, const char *prefix);
void disk_sync_all(struct disk *disk);
void disk_cut_power(struct disk *disk);

#endif
