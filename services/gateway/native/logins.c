/* Logins: the holder of an OIDC token gets a short capability on a key of its own.
 *
 * The gateway keeps nothing between the two requests, and nothing afterwards. */
#include <libgen.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/membership.h"
#include "common/platform/os/file.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/login.h"
#include "common/pure/governance/rules.h"
#include "services/gateway/native/operations.h"

#define TAG "Logins"

struct login {
    struct login_identity identity;
    struct joint_name member;
    struct key voucher;
    struct login_id id;
};

static uint64_t ttl_max_ms(const struct job *job)
{
    return conf_ms(exchange_conf(job->exchange), SETTING_gateway_login_ttl);
}

/* Both operations first ask for which member the caller works. */
static void begin(struct job *job, job_fn *then)
{
    const char *subject = exchange_subject(job->exchange);
    struct login *login = job->state;

    if (!caller_allows_login(job->caller)) {
        job_refuse(job, APM_ERR_DENIED,
                   "the caller %s allows no logins; add it with --issuer and --login",
                   caller_name(job->caller));
    } else if (subject == NULL || subject[0] == 0) {
        job_refuse(job, APM_ERR_DENIED, "a login needs an OIDC token with a subject");
    } else if (exchange_rules(job->exchange) < RULES_LOGINS) {
        job_refuse(job, APM_ERR_REJECTED,
                   "logins need version %u of the rules; finish the cluster's upgrade",
                   RULES_LOGINS);
    } else {
        login->identity = login_identity_of(log_text(subject));
        apm2_session_actor(job->session, login->voucher.b);
        job_ask(job, "key_member",
                json_pack("{s:o}", "key", json_of_hex(login->voucher.b, sizeof(struct key))), then);
    }
}

/* False: the job has failed. */
static bool take_member(struct job *job, const struct apm2_call *call)
{
    json_t *answer = job_json_of(job, call);
    struct login *login = job->state;

    if (answer == NULL)
        return false;
    const char *member = json_string_value(json_object_get(answer, "member"));
    login->member = joint_name_of(log_text(member != NULL ? member : ""));
    json_decref(answer);
    return true;
}

static const char *member_or_null(const struct login *login)
{
    return joint_name_is_set(&login->member) ? login->member.text : NULL;
}

/* ---- the terms ---- */

/* NULL: it cannot be read. */
static json_t *text_of_file(const char *path)
{
    struct buf content;

    if (file_read(path, JSON_BYTES_MAX, &content) != APM_OK)
        return NULL;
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
    if (genesis == NULL) {
        job_refuse(job, APM_ERR_FAILED, "the gateway can no longer read its genesis file");
        return;
    }
    job_answer(
        job,
        json_pack("{s:s, s:s, s:s*, s:o, s:o, s:I, s:o, s:o*}", "identity", login->identity.text,
                  "namespace", caller_namespace(job->caller), "member", member_or_null(login),
                  "voucher", json_of_hex(login->voucher.b, sizeof(struct key)), "chain_id",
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
    MUST_HAVE("namespace", shape_text, "The caller's namespace."),
    MAY_HAVE("member", shape_text, "In a joint namespace, the caller's member."),
    MUST_HAVE("voucher", shape_hash, "The caller's public key."),
    MUST_HAVE("chain_id", shape_hash, "Identifies the cluster."),
    MUST_HAVE("ttl_max_ms", shape_number, "How long a login may last."),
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

static void answer_login(struct job *job, struct apm2_call *call)
{
    const struct login *login = job->state;
    json_t *answer = job_json_of(job, call);

    if (answer == NULL)
        return;
    const json_t *row = json_array_get(json_object_get(answer, "capabilities"), 0);
    job_answer(job,
               json_pack("{s:s, s:s, s:s, s:s, s:s, s:I}", "identity", login->identity.text,
                         "capability", login->id.text, "namespace", caller_namespace(job->caller),
                         "prefix", caller_prefix(job->caller), "rights", caller_rights(job->caller),
                         "expires_ms", json_integer_value(json_object_get(row, "expires_ms"))));
    json_decref(answer);
}

/* Block time and the end of the caller's own capability decide when the login ends. */
static void read_end(struct job *job, struct apm2_call *call)
{
    const struct login *login = job->state;

    (void)call;
    LOG_INFO("login_granted", F_STR("caller", caller_name(job->caller)),
             F_STR("capability", login->id.text), F_STR("subject", login->identity.text));
    job_ask(job, "capabilities", json_pack("{s:s}", "id", login->id.text), answer_login);
}

static json_t *split_rights(const char *text)
{
    json_t *rights = json_array();

    for (; *text != 0; text += strspn(text, " ")) {
        const size_t size = strcspn(text, " ");
        (void)json_array_append_new(rights, json_stringn(text, size));
        text += size;
    }
    return rights;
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
    const uint64_t ttl_ms = job_number(job, "ttl_ms", ttl_max_ms(job));
    struct login *login = job->state;
    char identity[2 * EVENT_LOGIN_MAX + 1];
    struct key key;

    if (!take_member(job, call))
        return;
    if (ttl_ms > ttl_max_ms(job)) {
        job_refuse(job, APM_ERR_DENIED,
                   "a login lasts at most %llu s here; ask for less, or raise gateway_login_ttl",
                   (unsigned long long)ttl_max_ms(job) / 1000);
        return;
    }
    if (!hex_decode(job_text(job, "public_key"), sizeof(key.b), key.b) ||
        !has_consented(job, &key)) {
        job_refuse_content(job, "consent: is not this key's signature of /v1/login/terms");
        return;
    }
    login->id = login_id_of(&key);
    hex_encode((const uint8_t *)login->identity.text, strlen(login->identity.text), identity);
    job_submit(job, "KeyEnrolled",
               json_pack("{s:s, s:s, s:s, s:o, s:I, s:s*, s:s, s:s}", "capability_id",
                         login->id.text, "from", caller_capability(job->caller), "subject",
                         job_text(job, "public_key"), "rights",
                         split_rights(caller_rights(job->caller)), "ttl_ms", (json_int_t)ttl_ms,
                         "member", member_or_null(login), "consent", job_text(job, "consent"),
                         "login", identity),
               read_end);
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
              MUST_HAVE("capability", shape_text, "The id of the key's capability."),
              MUST_HAVE("namespace", shape_text, "Its namespace."),
              MUST_HAVE("prefix", shape_text, "The caller's prefix."),
              MUST_HAVE("rights", shape_text, "Separated by blanks."),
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
