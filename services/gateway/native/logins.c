/* Logins: the holder of an OIDC token gets a short capability on a key of its own.
 *
 * The key gets one for each of the caller's prefixes. The gateway keeps nothing between requests.
 */
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/membership.h"
#include "common/platform/os/file.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/advice.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/login.h"
#include "common/pure/governance/rules.h"
#include "services/gateway/native/operations.h"

#define TAG "Logins"

static_assert(CALLER_GRANTS_MAX <= LOGIN_PARTS_MAX, "a login has a part for each prefix");

struct login {
    struct login_identity identity;
    struct joint_name member;
    struct key voucher, key;
    uint32_t n_submitted, n_read; /* of its parts */
    uint64_t expires_ms;          /* of the part that ends first */
    char request_id[128 + sizeof("/7")];
};

/* How long a login lasts from its beginning, or from an extension. */
static uint64_t ttl_max_ms(const struct job *job)
{
    const uint64_t period_ms = conf_ms(exchange_conf(job->exchange), SETTING_gateway_login_ttl);
    const uint64_t life_ms = caller_login_max_ms(job->caller);

    return life_ms != 0 ? min_u64(period_ms, life_ms) : period_ms;
}

/* False: the job has been refused. */
static bool admit(struct job *job)
{
    const char *subject = exchange_subject(job->exchange);
    struct login *login = job->state;

    if (!caller_allows_login(job->caller)) {
        job_refuse(job, APM_ERR_DENIED,
                   "the caller %s allows no logins; name another with --caller, or have it revoked "
                   "and added again with --login",
                   caller_name(job->caller));
    } else if (subject == nullptr || subject[0] == 0) {
        job_refuse(job, APM_ERR_DENIED, "a login needs an OIDC token with a subject");
    } else if (exchange_rules(job->exchange) < RULES_OLDEST_SERVED) {
        job_refuse(job, APM_ERR_REJECTED, RULES_MOVE_TEXT);
    } else {
        login->identity = login_identity_of(log_text(subject));
        apm2_session_actor(job->session, login->voucher.b);
        return true;
    }
    return false;
}

/* The terms and the login first ask for which member the caller works. */
static void begin(struct job *job, job_fn *then)
{
    const struct login *login = job->state;

    if (admit(job))
        job_ask(job, "key_member",
                json_pack("{s:o}", "key", json_of_hex(login->voucher.b, sizeof(struct key))), then);
}

/* False: the job has failed. */
static bool take_member(struct job *job, const struct apm2_call *call)
{
    json_t *answer = job_json_of(job, call);
    struct login *login = job->state;

    if (answer == nullptr)
        return false;
    const char *member = json_string_value(json_object_get(answer, "member"));
    login->member = joint_name_of(log_text(member != nullptr ? member : ""));
    json_decref(answer);
    return true;
}

static const char *member_or_null(const struct login *login)
{
    return joint_name_is_set(&login->member) ? login->member.text : nullptr;
}

/* ---- the terms ---- */

/* nullptr: it cannot be read. */
static json_t *text_of_file(const char *path)
{
    struct buf content;

    if (file_read(path, JSON_BYTES_MAX, &content) != APM_OK)
        return nullptr;
    json_t *text = json_string(buf_str(&content));
    buf_release(&content);
    return text;
}

static json_t *validators_beside(const char *genesis)
{
    char *copy = mem_strdup(genesis), *path = mem_printf("%s/" MEMBERSHIP_FILE, dirname(copy));
    json_t *text = text_of_file(path);

    free(path);
    free(copy);
    return text;
}

static void answer_terms(struct job *job, struct apm2_call *call)
{
    const char *path = conf_str(exchange_conf(job->exchange), SETTING_genesis);
    const struct login *login = job->state;

    if (!take_member(job, call))
        return;
    json_t *genesis = text_of_file(path);
    if (genesis == nullptr) {
        job_refuse(job, APM_ERR_FAILED, "the gateway can no longer read its genesis file");
        return;
    }
    const uint64_t life_ms = caller_login_max_ms(job->caller);
    job_answer(
        job,
        json_pack("{s:s, s:o, s:o*, s:s, s:s, s:s*, s:o, s:o, s:I, s:o, s:o*}", "caller",
                  caller_name(job->caller), "grants", job_grants_json(job), "life_max_ms",
                  life_ms != 0 ? json_integer((json_int_t)life_ms) : nullptr, "identity",
                  login->identity.text, "namespace", caller_namespace(job->caller), "member",
                  member_or_null(login), "voucher",
                  json_of_hex(login->voucher.b, sizeof(struct key)), "chain_id",
                  json_of_hex(apm2_cluster_chain(exchange_cluster(job->exchange)), APM2_HASH_BYTES),
                  "ttl_max_ms", (json_int_t)ttl_max_ms(job), "genesis", genesis, "validators",
                  validators_beside(path)));
}

static void get_terms(struct job *job)
{
    begin(job, answer_terms);
}

static const struct shape shape_terms = OBJECT_OF(
    "LoginTerms", MUST_HAVE("identity", shape_text, "The token's subject, as others will see it."),
    MUST_HAVE("caller", shape_text, "The caller for which the token stands."),
    MUST_HAVE("grants", shape_caller_grants, "Its prefixes, which a login gets."),
    MUST_HAVE("namespace", shape_text, "The caller's namespace."),
    MAY_HAVE("member", shape_text, "In a joint namespace, the caller's member."),
    MUST_HAVE("voucher", shape_hash, "The caller's public key."),
    MUST_HAVE("chain_id", shape_hash, "Identifies the cluster."),
    MUST_HAVE("ttl_max_ms", shape_number, "How long a login may last."),
    MAY_HAVE("life_max_ms", shape_number, "If logins can be extended: how long in all."),
    MUST_HAVE("genesis", shape_text, "The text of the cluster's genesis file."),
    MAY_HAVE("validators", shape_text, "The text of the file validators.json beside it."));

const struct operation op_login_terms = {
    .id = "getLoginTerms",
    .tag = TAG,
    .summary = "Show what a key has to sign for a login",
    .description = "Needs an OIDC token of a caller that was added with --login.",
    .input = &shape_nothing,
    .output = &shape_terms,
    .run = get_terms,
    .state_size = sizeof(struct login),
};

/* ---- the login ---- */

static json_t *part_id(const struct login *login, uint32_t part)
{
    const struct login_id id = login_part_id(&login->key, part);

    return json_string(id.text);
}

static void answer_login(struct job *job)
{
    const struct login *login = job->state;
    json_t *grants = job_grants_json(job), *first = json_array_get(grants, 0);

    for (uint32_t i = 0; i < json_array_size(grants); i++)
        json_set(json_array_get(grants, i), "capability", part_id(login, i));
    job_answer(job,
               json_pack("{s:s, s:s, s:s, s:s, s:s, s:s, s:o, s:I}", "identity",
                         login->identity.text, "caller", caller_name(job->caller), "capability",
                         json_text(first, "capability"), "namespace", caller_namespace(job->caller),
                         "prefix", json_text(first, "prefix"), "rights", json_text(first, "rights"),
                         "grants", grants, "expires_ms", (json_int_t)login->expires_ms));
}

/* Block time and the ends of the caller's own capabilities decide when the login ends. `call` has
 * the previous part, if there is one. */
static void read_ends(struct job *job, struct apm2_call *call)
{
    struct login *login = job->state;

    if (login->n_read > 0) {
        json_t *answer = job_json_of(job, call);
        if (answer == nullptr)
            return;
        const uint64_t end_ms =
            json_u64(json_array_get(json_object_get(answer, "capabilities"), 0), "expires_ms");
        login->expires_ms = login->n_read == 1 ? end_ms : min_u64(login->expires_ms, end_ms);
        json_decref(answer);
    }
    if (login->n_read == caller_grants(job->caller)->n)
        answer_login(job);
    else
        job_ask(job, "capabilities", json_pack("{s:o}", "id", part_id(login, login->n_read++)),
                read_ends);
}

/* Submits the event of the next part. Takes the payload, and adds the id and the identity. */
static void submit_part(struct job *job, const char *type, json_t *payload, job_fn *then)
{
    const char *given = exchange_header(job->exchange, "Idempotency-Key");
    struct login *login = job->state;

    if (given != nullptr && login->n_submitted > 0) {
        (void)snprintf(login->request_id, sizeof(login->request_id), "%.128s/%c", given,
                       (char)('0' + login->n_submitted));
        job->request_id = login->request_id;
    }
    json_set(payload, "capability_id", part_id(login, login->n_submitted++));
    json_set(payload, "login", json_of_span_hex(log_text(login->identity.text)));
    job_submit(job, type, payload, then);
}

static void enrol_parts(struct job *job, struct apm2_call *call)
{
    const struct caller_grants *grants = caller_grants(job->caller);
    const struct login *login = job->state;

    if (login->n_submitted == grants->n) {
        const struct login_id id = login_id_of(&login->key);
        LOG_INFO("login_granted", F_STR("caller", caller_name(job->caller)),
                 F_STR("capability", id.text), F_STR("subject", login->identity.text));
        read_ends(job, call);
        return;
    }
    const struct caller_grant *grant = &grants->list[login->n_submitted];
    submit_part(job, "KeyEnrolled",
                json_pack("{s:s, s:s, s:o, s:I, s:s*, s:s}", "from", grant->capability, "subject",
                          job_text(job, "public_key"), "rights", json_words(grant->rights),
                          "ttl_ms", (json_int_t)job_number(job, "ttl_ms", ttl_max_ms(job)),
                          "member", member_or_null(login), "consent", job_text(job, "consent")),
                enrol_parts);
}

/* Validators check this too, but would blame the gateway for a bundle with a false signature. */
static bool has_consented(const struct job *job, const struct key *key)
{
    const struct login *login = job->state;
    struct login_consent consent = {{.space = log_text(caller_namespace(job->caller)),
                                     .member = joint_name_span(&login->member)},
                                    login->voucher,
                                    log_text(login->identity.text)};
    struct sig signature;

    memcpy(consent.place.chain.b, apm2_cluster_chain(exchange_cluster(job->exchange)),
           APM2_HASH_BYTES);
    return hex_decode(job_text(job, "consent"), sizeof(signature.b), signature.b) &&
           login_consent_verify(&consent, key, &signature);
}

static void enrol(struct job *job, struct apm2_call *call)
{
    struct login *login = job->state;

    if (!take_member(job, call))
        return;
    if (job_number(job, "ttl_ms", 0) > ttl_max_ms(job))
        job_refuse(job, APM_ERR_DENIED,
                   "a login lasts at most %llu s here; ask for less, or raise gateway_login_ttl or "
                   "the caller's --login-max",
                   (unsigned long long)ttl_max_ms(job) / 1000);
    else if (!hex_decode(job_text(job, "public_key"), sizeof(struct key), login->key.b) ||
             !has_consented(job, &login->key))
        job_refuse_content(job, "consent: is not this key's signature of /v1/login/terms");
    else
        enrol_parts(job, call);
}

static void log_in(struct job *job)
{
    begin(job, enrol);
}

static const struct shape login_input =
    OBJECT_OF("LogIn", MUST_HAVE("public_key", shape_hash, "A new Ed25519 key."),
              MUST_HAVE("consent", shape_signature, "Its signature of the terms."),
              MAY_HAVE("ttl_ms", shape_ttl, "How long it lasts; `ttl_max_ms` by default."));
static const struct shape shape_login =
    OBJECT_OF("Login", MUST_HAVE("identity", shape_text, "The token's subject, as others see it."),
              MUST_HAVE("caller", shape_text, "The caller for which the token stands."),
              MUST_HAVE("capability", shape_text, "The id of the key's first capability."),
              MUST_HAVE("namespace", shape_text, "Its namespace."),
              MUST_HAVE("prefix", shape_text, "That capability's prefix."),
              MUST_HAVE("rights", shape_text, "Separated by blanks."),
              MUST_HAVE("grants", shape_caller_grants, "All capabilities of the key."),
              MUST_HAVE("expires_ms", shape_number, "When it ends."));

const struct operation op_login = {
    .id = "logIn",
    .tag = TAG,
    .summary = "Give a key the caller's rights for a short time",
    .description = "The key signs `apm2/login-consent/1`, a zero byte, the 32 bytes of `chain_id`, "
                   "and the BLAKE2b-256 hashes of `namespace`, of `member` or the empty text, of "
                   "the 32 bytes of `voucher`, and of `identity`.",
    .input = &login_input,
    .output = &shape_login,
    .run = log_in,
    .state_size = sizeof(struct login),
};

/* ---- an extension ---- */

/* The validators check that the login is this caller's and this subject's, and know its age. */
static void extend_parts(struct job *job, struct apm2_call *call)
{
    const struct login *login = job->state;
    const uint64_t life_ms =
        min_u64(job_number(job, "life_ms", UINT64_MAX), caller_login_max_ms(job->caller));

    if (login->n_submitted == caller_grants(job->caller)->n) {
        const struct login_id id = login_id_of(&login->key);
        LOG_INFO("login_extended", F_STR("caller", caller_name(job->caller)),
                 F_STR("capability", id.text), F_STR("subject", login->identity.text));
        read_ends(job, call);
        return;
    }
    submit_part(job, "LoginExtended",
                json_pack("{s:I, s:I}", "ttl_ms", (json_int_t)ttl_max_ms(job), "life_max_ms",
                          (json_int_t)life_ms),
                extend_parts);
}

static void extend(struct job *job)
{
    struct login *login = job->state;

    if (!admit(job))
        return;
    if (caller_login_max_ms(job->caller) == 0)
        job_refuse(job, APM_ERR_DENIED, "%s",
                   advice("the caller %s extends no logins; allow it with `apm2 gateway renew %s "
                          "--login-max TIME`",
                          caller_name(job->caller), caller_name(job->caller))
                       .text);
    else if (!hex_decode(job_text(job, "public_key"), sizeof(struct key), login->key.b))
        job_refuse_content(job, "public_key: is no key");
    else
        extend_parts(job, nullptr);
}

static const struct shape extend_input = OBJECT_OF(
    "ExtendLogin", MUST_HAVE("public_key", shape_hash, "The key that has logged in."),
    MAY_HAVE("life_ms", shape_ttl, "How long it may last in all, if less than `life_max_ms`."));

const struct operation op_login_extend = {
    .id = "extendLogin",
    .tag = TAG,
    .summary = "Let a login last for `ttl_max_ms` from now",
    .description = "Needs a token with the login's subject, and a caller that has a --login-max. "
                   "The login gets no older than that, and never ends sooner than before.",
    .input = &extend_input,
    .output = &shape_login,
    .not_owner_text = "this login belongs to another subject or caller; extend it with a token "
                      "that has the subject with which it logged in",
    .run = extend,
    .state_size = sizeof(struct login),
};
