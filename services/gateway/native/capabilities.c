/* Capabilities: granting, revoking and listing them. */
#include "common/pure/event/event.h"
#include "services/gateway/native/operations.h"

#define TAG "Capabilities"

/* nullptr: the text does not begin with a family or a verb. */
static const char *skip_half(const char *text)
{
    size_t size = text[0] == '*' ? 1 : strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789_");

    return size > 0 ? text + size : nullptr;
}

static bool is_right(const char *text)
{
    const char *slash = skip_half(text);
    const char *end = slash != nullptr && *slash == '/' ? skip_half(slash + 1) : nullptr;

    return end != nullptr && *end == 0;
}

static const struct text_form form_right = {"^(?:[*]|[a-z0-9_]+)/(?:[*]|[a-z0-9_]+)$", is_right,
                                            "family/verb, where either half may be a star"};
static const struct shape shape_right = {.kind = SHAPE_TEXT,
                                         .min = 3,
                                         .max = ID_BYTES_MAX,
                                         .form = &form_right,
                                         .example = "\"lease/issue\""};
static const struct shape shape_rights = ARRAY_OF(shape_right, 1, EVENT_LIST_MAX);
static const struct shape shape_quota = {.kind = SHAPE_NUMBER, .min = 1, .max = EVENT_ROOM_MAX};

/* ---- grant ---- */

static void rename_member(json_t *object, const char *name, const char *new_name)
{
    json_t *value = json_object_get(object, name);

    if (value != nullptr && json_object_set(object, new_name, value) == 0)
        (void)json_object_del(object, name);
}

static void grant(struct job *job)
{
    json_t *payload = json_copy(job->input);

    rename_member(payload, "id", "capability_id");
    rename_member(payload, "parent", "from");
    const char *type = job_has(job, "parent") ? "CapabilityDelegated" : "CapabilityGranted";
    if (job_has(job, "enrol")) {
        (void)json_object_del(payload, "enrol");
        (void)json_object_update(payload, json_object_get(job->input, "enrol"));
        type = "KeyEnrolled";
    }
    job_submit(job, type, payload, job_pass_outcome);
}

static bool is_lower_hex(const char *text)
{
    return text[strspn(text, "0123456789abcdef")] == 0;
}

static bool is_member_name(const char *text)
{
    return text[strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789._-")] == 0;
}

static const struct text_form form_signature = {"^[0-9a-f]*$", is_lower_hex, "hex digits"};
static const struct text_form form_member_name = {"^[a-z0-9._-]*$", is_member_name,
                                                  "a member's name"};
const struct shape shape_signature = {
    .kind = SHAPE_TEXT, .min = 128, .max = 128, .form = &form_signature};
static const struct shape shape_member_name = {
    .kind = SHAPE_TEXT, .min = 1, .max = 32, .form = &form_member_name, .example = "\"acme\""};
static const struct shape shape_enrolment = OBJECT_OF(
    "Enrolment", MUST_HAVE("member", shape_member_name, "The member for which the caller works."),
    MUST_HAVE("consent", shape_signature, "As `apm2 key public --member --json` prints it."));

static const struct shape grant_input = OBJECT_OF(
    "GrantCapability", MUST_HAVE("id", shape_id, "A name for the new capability."),
    MUST_HAVE("subject", shape_hash, "The public key that gets it."),
    MUST_HAVE("rights", shape_rights, "What it allows."),
    MAY_HAVE("resource_prefix", shape_name, "The names that it covers; the parent's by default."),
    MAY_HAVE("ttl_ms", shape_ttl, "How long it lasts; as long as its parent by default."),
    MAY_HAVE("leases_max", shape_quota, "Limits its leases and those of its descendants."),
    MAY_HAVE("actors_max", shape_quota, "Limits its descendants."),
    MAY_HAVE("parent", shape_id, "The caller's capability from which it is delegated."),
    MAY_HAVE("enrol", shape_enrolment, "In a joint namespace, the consent of a new key."));

const struct operation op_capability_grant = {
    .id = "grantCapability",
    .tag = TAG,
    .summary = "Give a part of the caller's rights to a key",
    .description = "Needs the right capability/grant, or with `parent` capability/delegate.",
    .input = &grant_input,
    .output = &shape_applied,
    .is_closed_to_logins = true,
    .run = grant,
};

/* ---- revoke ---- */

static void revoke_capability(struct job *job)
{
    json_t *payload = json_pack("{s:s}", "capability_id", job_text(job, "id"));

    if (job_flag(job, "release_leases"))
        (void)json_object_set_new(payload, "release_leases", json_integer(1));
    job_submit(job, "CapabilityRevoked", payload, job_pass_outcome);
}

static const struct shape revoke_input =
    OBJECT_OF("RevokeCapability", MUST_HAVE("id", shape_id, "The capability's name."),
              MAY_HAVE("release_leases", shape_flag, "Also end the leases that count for it."));

const struct operation op_capability_revoke = {
    .id = "revokeCapability",
    .tag = TAG,
    .summary = "End a capability and its descendants",
    .description = "Needs the right capability/revoke.",
    .input = &revoke_input,
    .output = &shape_applied,
    .is_closed_to_logins = true,
    .run = revoke_capability,
};

/* ---- list ---- */

static void list(struct job *job)
{
    const struct apm2_window window = {
        .verb = "capabilities",
        .after = job_text(job, "after"),
        .scope = job_prefix(job),
        .limit = (uint32_t)job_number(job, "limit", PAGE_ROWS_DEFAULT),
        .timeout_ms = job->timeout_ms,
    };

    if (window.scope != nullptr)
        job_await(job, apm2_call_window(job->session, &window, &job->call, &job->why),
                  job_pass_json);
}

static const struct shape shape_capability_state = ONE_OF("live", "revoked", "expired");
static const struct shape shape_capability = OBJECT_OF(
    "Capability", MUST_HAVE("id", shape_text, "Its name."),
    MUST_HAVE("parent", shape_text, "Its parent's name; empty for a root, and after its end."),
    MUST_HAVE("subject", shape_hash, "The key that holds it."),
    MUST_HAVE("granter", shape_hash, "The key that gave it."),
    MUST_HAVE("rights", shape_text, "Separated by blanks."),
    MUST_HAVE("resource_prefix", shape_text, "It covers the names that begin with this."),
    MUST_HAVE("expires_ms", shape_number, "When it ends; 0: never."),
    MUST_HAVE("depth", shape_number, "How many capabilities are above it."),
    MUST_HAVE("state", shape_capability_state, "One that has ended may still be listed."),
    MUST_HAVE("leases", shape_number, "How many leases count for it."),
    MAY_HAVE("leases_max", shape_number, "Its quota of leases."),
    MUST_HAVE("actors", shape_number, "How many descendants count for it."),
    MAY_HAVE("actors_max", shape_number, "Its quota of descendants."),
    MAY_HAVE("lease_ttl_max_ms", shape_number, "The longest ttl that it may give a lease."));
static const struct shape shape_capabilities = ARRAY_OF(shape_capability, 0, 0);

static const struct shape list_input = OBJECT_OF(
    nullptr,
    MAY_HAVE("prefix", shape_prefix, "Only those whose `resource_prefix` begins with this."),
    PAGE_INPUT_MEMBERS);
static const struct shape list_output =
    OBJECT_OF("CapabilityPage", MUST_HAVE("capabilities", shape_capabilities, "Ordered by id."),
              WINDOW_MEMBERS);

const struct operation op_capability_list = {
    .id = "listCapabilities",
    .tag = TAG,
    .summary = "List the capabilities for names below the caller's prefix",
    .input = &list_input,
    .output = &list_output,
    .run = list,
};
