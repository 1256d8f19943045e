/*
 * type_register - SchemaRegistered, SchemaDefined and SchemaApproved: how a type gets its versions.
 *
 * Pure; private to the authority. A version names the one that it replaces, so only one of two
 * that race is applied. If that one lists approvers, k of them have to agree first, whatever the
 * change is: a new step could otherwise lead around their votes. A retirement is a version too.
 */
#ifndef APM2_AUTHORITY_TYPE_REGISTER_H
#define APM2_AUTHORITY_TYPE_REGISTER_H

#include "services/consensus/authority/apply/admit.h"

/* An approver's consent to a new version lasts this long. */
#define TYPE_CONSENT_MS (UINT64_C(7) * 24 * 3600 * 1000)

enum outcome schema_register(const struct act *act);
enum outcome schema_define(const struct act *act);
enum outcome schema_approve(const struct act *act);

/* What no later block can change about the outcome of a SchemaRegistered. The texts of a fault are
 * valid until the next call. */
struct admit_fault schema_admit(const struct authority *authority, uint32_t space,
                                const struct payload_SchemaRegistered *asked);

/* A bit for each approver whose consent to the digest counts now. */
struct type;
uint32_t schema_consents(const struct authority *authority, const struct type *type,
                         const struct hash *digest);

#endif
