/*
 * etcd_mirror - copies of objects by name, from which a watch with "prev_kv" takes earlier values.
 */
#ifndef APM2_GATEWAY_ETCD_MIRROR_H
#define APM2_GATEWAY_ETCD_MIRROR_H

#include "services/libapm2/apm2_command.h"

/* Of all mirrors that share one counter. */
#define ETCD_MIRROR_MIB_MAX 8u
#define ETCD_MIRROR_BYTES_MAX ((size_t)ETCD_MIRROR_MIB_MAX * 1024 * 1024)

/* Zeroed, it is empty. Set the counter before the first put. */
struct etcd_mirror {
    size_t *n_bytes;
    void *root;
};

/* NULL: there is none. The copy lives until its name is put or removed. */
const struct apm2_object *etcd_mirror_find(const struct etcd_mirror *mirror, const char *name);
/* False: there is no room, and the mirror no longer has that name. */
bool etcd_mirror_put(struct etcd_mirror *mirror, const struct apm2_object *object);
void etcd_mirror_remove(struct etcd_mirror *mirror, const char *name);
void etcd_mirror_clear(struct etcd_mirror *mirror);

#endif
