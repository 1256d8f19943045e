#include "services/gateway/etcd/etcd_mirror.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* A node of the tree, and what the allocator adds. */
#define OVERHEAD_BYTES 48u

struct copy {
    struct apm2_object object; /* the tree's key, so it comes first */
    size_t *counter, n_bytes;
    char texts[];
};

static int compare_names(const void *a, const void *b)
{
    return strcmp(((const struct apm2_object *)a)->name, ((const struct apm2_object *)b)->name);
}

static struct copy *find(const struct etcd_mirror *mirror, const char *name)
{
    void **node = tfind(&(struct apm2_object){.name = name}, &mirror->root, compare_names);

    return node != NULL ? *node : NULL;
}

static void free_copy(void *memory)
{
    struct copy *copy = memory;

    *copy->counter -= copy->n_bytes;
    free(copy);
}

const struct apm2_object *etcd_mirror_find(const struct etcd_mirror *mirror, const char *name)
{
    const struct copy *copy = find(mirror, name);

    return copy != NULL ? &copy->object : NULL;
}

bool etcd_mirror_put(struct etcd_mirror *mirror, const struct apm2_object *object)
{
    size_t name_size = strlen(object->name) + 1;
    size_t lease_size = object->lease != NULL ? strlen(object->lease) + 1 : 0;
    size_t value_size = object->value != NULL ? object->value_size : 0;
    size_t size = sizeof(struct copy) + name_size + lease_size + value_size;

    etcd_mirror_remove(mirror, object->name);
    if (*mirror->n_bytes + size + OVERHEAD_BYTES > ETCD_MIRROR_BYTES_MAX)
        return false;
    struct copy *copy = mem_new(1, size);
    copy->counter = mirror->n_bytes;
    copy->n_bytes = size + OVERHEAD_BYTES;
    *copy->counter += copy->n_bytes;
    copy->object = (struct apm2_object){.name = memcpy(copy->texts, object->name, name_size),
                                        .value_size = value_size,
                                        .revision = object->revision,
                                        .created_revision = object->created_revision,
                                        .n_changes = object->n_changes};
    if (lease_size > 0)
        copy->object.lease = memcpy(copy->texts + name_size, object->lease, lease_size);
    if (value_size > 0)
        copy->object.value =
            memcpy(copy->texts + name_size + lease_size, object->value, value_size);
    MUST(tsearch(copy, &mirror->root, compare_names) != NULL);
    return true;
}

void etcd_mirror_remove(struct etcd_mirror *mirror, const char *name)
{
    struct copy *copy = find(mirror, name);

    if (copy == NULL)
        return;
    (void)tdelete(copy, &mirror->root, compare_names);
    free_copy(copy);
}

void etcd_mirror_clear(struct etcd_mirror *mirror)
{
    tdestroy(mirror->root, free_copy);
    mirror->root = NULL;
}
