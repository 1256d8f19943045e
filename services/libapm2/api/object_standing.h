/*
 * object_standing - leaves the votes of revoked approvers out of listed objects.
 *
 * Validators drop such a yes only at the request's next step, so until then they store a request as
 * approved that nobody can use. This reads the standing of the approvers, if any object has a yes.
 */
#ifndef APM2_LIBAPM2_OBJECT_STANDING_H
#define APM2_LIBAPM2_OBJECT_STANDING_H

#include "services/libapm2/api/approval_view.h"
#include "services/libapm2/api/call.h"

/* Set `objects`, which it owns, and zero the rest. */
struct object_standing {
    struct apm2_objects *objects;
    size_t n_judged;
    struct policy_versions versions;
    bool has_versions;
    struct policy_version *asked; /* by the call's request; nullptr: the list of versions is */
};

/* A step of the call. It uses the call's request, and ends the call with the objects. */
void object_standing_step(struct object_standing *standing, struct apm2_call *call);
void object_standing_release(struct object_standing *standing);

#endif
