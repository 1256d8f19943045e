/*
 * policy_form - a policy that is the shipped `adjudication` with only its approvers, their number,
 * its bars and its expiry filled in. These few values then say everything about the definition.
 */
#ifndef APM2_CLI_POLICY_FORM_H
#define APM2_CLI_POLICY_FORM_H

#include "common/platform/schema/definition_json.h"
#include "common/pure/base/quantity.h"
#include "common/pure/event/joint.h"

struct policy_form {
    uint32_t need;
    uint64_t expires_ms; /* 0: as shipped */
    bool bars_veto, bars_own_member;
    uint32_t n;
    struct key keys[DEFINITION_APPROVERS_MAX];
    struct joint_name groups[DEFINITION_APPROVERS_MAX]; /* by key; all empty in a plain policy */
};

static inline bool policy_form_has_groups(const struct policy_form *form)
{
    return joint_name_is_set(&form->groups[0]);
}

/* The definition that `apm2 approval policy` makes of the same values. */
[[nodiscard]] enum apm_err policy_form_build(const struct policy_form *form,
                                             struct definition **ret_definition,
                                             struct error_detail *ret_detail);
/* False if the definition differs from such a policy in anything but being retired. */
bool policy_form_of(const struct definition *definition, struct policy_form *ret_form);
/* The exact expiry, as in "90m". */
struct duration_text policy_form_expiry(const struct policy_form *form);

#endif
