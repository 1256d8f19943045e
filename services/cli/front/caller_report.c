#include "services/cli/front/caller_report.h"

#include <stdio.h>

#include "common/pure/base/hash.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/gateway/credential.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static void print_rule(const struct oidc_rule *rule)
{
    print_field("issuer", "%s", rule->issuer);
    print_field("keys", "%s", rule->keys.location);
    print_field("audience", "%s", rule->audience);
    for (uint32_t i = 0; i < rule->n_claims; i++)
        print_field("claim", "%s", rule->claims[i]);
    if (rule->subject_claim[0] != 0)
        print_field("named by", "%s", rule->subject_claim);
}

static void print_grant(const struct caller_grant *grant)
{
    const char *prefix = caller_grant_prefix(grant);

    if (caller_grant_is_voters_place(grant))
        prefix = "(those of the policies that list it)";
    print_field("prefix", "%s", prefix[0] != 0 ? prefix : "(all names)");
    print_field("rights", "%s", grant->rights);
    print_field("capability", "%s", grant->capability);
}

void credential_report(const struct invocation *invocation, const struct caller_file *file,
                       const char *token)
{
    if (say_is_json(invocation)) {
        json_t *json = credential_describe(file);
        if (token[0] != 0)
            (void)json_object_set_new(json, "token", json_string(token));
        output_json(json);
        json_decref(json);
        return;
    }
    print_field("caller", "%s", file->name);
    print_field("namespace", "%s", file->space);
    for (uint32_t i = 0; i < file->grants.n; i++)
        print_grant(&file->grants.list[i]);
    for (uint32_t i = 0; i < file->key_rights.n; i++) {
        const struct key_right *right = &file->key_rights.list[i];
        print_field(right->may_write ? "etcd write" : "etcd read", "%s",
                    right->beginning[0] != 0 ? right->beginning : "(all keys)");
    }
    if (file->login_max_ms != 0)
        print_field("login max", "%llu s", (unsigned long long)file->login_max_ms / 1000);
    if (file->oidc.issuer[0] != 0) {
        print_rule(&file->oidc);
        return;
    }
    for (uint32_t i = 0; i < file->authorities.n; i++) {
        const struct hash fingerprint = credential_authority_hash(file, i);
        print_field("authority", "%s", hash_to_text(&fingerprint).text);
    }
    if (file->authorities.n > 0) {
        print_field(client_name_label(file->authorities.name.kind), "%s",
                    file->authorities.name.text);
        return;
    }
    if (file->has_certificate) {
        print_field("certificate", "%s", hash_to_text(&file->credential).text);
        return;
    }
    print_field("token", "%s", token);
    (void)fflush(stdout);
    (void)fprintf(stderr, "apm2: note: keep the token now; only its hash is stored\n");
}
