#include "services/libapm2/api/own_grant.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/pure/base/text.h"
#include "services/libapm2/base/failure.h"
#include "services/libapm2/cluster/build_objects.h"
#include "services/libapm2/lease/held.h"

static bool is_set_to(const char *variable, const char *value)
{
    const char *found = getenv(variable);

    return found != nullptr && strcmp(found, value) == 0;
}

bool apm2_grant_of_job(const char *space, const char *resource, uint8_t ret_id[APM2_HASH_BYTES])
{
    const char *id = getenv("APM2_LEASE_ID");

    return id != nullptr && is_set_to("APM2_LEASE_NAMESPACE", space) &&
           is_set_to("APM2_LEASE_RESOURCE", resource) && text_hex_read(id, APM2_HASH_BYTES, ret_id);
}

bool own_grant_find(const struct apm2_session *session, const char *space, const char *resource,
                    uint8_t ret_id[APM2_HASH_BYTES], struct apm2_error_detail *ret_detail)
{
    const struct apm2_held *found = nullptr;
    char text[sizeof(ret_detail->text)];
    size_t n_found = 0;

    if (!object_name_check(resource, EVENT_RESOURCE_MAX, "a lease's resource", ret_detail))
        return false;
    for (struct list_link *link = session->helds.first; link != nullptr; link = link->next) {
        const struct apm2_held *held = OWNER_OF(link, struct apm2_held, link);
        if (strcmp(held->name.resource, resource) == 0 && strcmp(held->name.space, space) == 0) {
            found = held;
            n_found++;
        }
    }
    if (n_found == 1)
        memcpy(ret_id, found->name.id, APM2_HASH_BYTES);
    if (n_found == 1 || (n_found == 0 && apm2_grant_of_job(space, resource, ret_id)))
        return true;
    (void)snprintf(text, sizeof(text),
                   "this session has %s lease on %.200s: give the lease itself, "
                   "not only its resource",
                   n_found == 0 ? "no" : "more than one", resource);
    return apm2_fail(ret_detail, APM_ERR_LEASE_LOST, text);
}
