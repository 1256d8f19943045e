/*
 * backup_fate - what becomes of the backup that an export is about to replace.
 *
 * Pure. A node that prunes drops blocks from its backup every day, so keeping each older file would
 * fill the disk. A file is kept only on occasions that do not recur by themselves.
 */
#ifndef APM2_BACKUP_FATE_H
#define APM2_BACKUP_FATE_H

#include <stdint.h>

struct backup_facts {
    uint64_t old_floor, old_height; /* height 0: there is no usable file */
    uint64_t floor, height;         /* of the new one */
    bool is_cut;                    /* a recovery has cut the old one's last blocks */
    uint64_t archived;              /* the node's archive has all blocks up to this one */
    bool is_floor_unwanted;         /* the node's settings keep blocks that it lacks */
    bool may_replace;               /* the operator has said so */
};

enum backup_fate {
    BACKUP_REPLACED, /* only blocks that the operator does not keep go with it */
    BACKUP_STAYS,    /* it is newer, so there is no export */
    /* It gets another name, because: */
    BACKUP_KEPT_CUT,
    BACKUP_KEPT_WHOLE, /* it is the last one that begins at genesis */
    BACKUP_KEPT_OLDER, /* the node needs its blocks back */
};

enum backup_fate backup_fate_of(const struct backup_facts *facts);

#endif
