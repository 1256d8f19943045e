#include "services/consensus/invitations/invitations.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/json/canonical_json.h"
#include "common/platform/json/json_input.h"
#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

#define FILE_NAME "invitations.json"
#define FILE_BYTES_MAX (256u * KIB)
#define SECRET_TAG "apm2/invitation/1"

static struct hash digest_of(const struct hash *secret)
{
    const struct span bytes = span_of(secret->b, sizeof(secret->b));

    return hash_tagged(SECRET_TAG, &bytes, 1);
}

/* ---- the file ---- */

static json_t *to_json(const struct invitation *invitation)
{
    json_t *json = json_pack("{s:s, s:o, s:I}", "id", invitation->id, "digest",
                             json_of_hex(invitation->digest.b, sizeof(struct hash)),
                             "expires_at_ms", (json_int_t)invitation->expires_at_ms);

    MUST(json != nullptr);
    if (invitation->is_spent)
        MUST(json_object_set_new(json, "card", card_to_json(&invitation->card)) == 0);
    return json;
}

static bool from_json(const json_t *json, struct invitation *ret_invitation)
{
    const json_t *card = json_object_get(json, "card");
    struct error_detail ignored;

    ret_invitation->is_spent = card != nullptr;
    return json_field_text(json, "id", ret_invitation->id, sizeof(ret_invitation->id)) &&
           json_field_hex(json, "digest", sizeof(struct hash), ret_invitation->digest.b) &&
           json_field_u64(json, "expires_at_ms", INT64_MAX, &ret_invitation->expires_at_ms) &&
           (card == nullptr || card_from_json(card, &ret_invitation->card, &ignored) == APM_OK);
}

static enum apm_err save(const struct invitations *invitations, struct error_detail *ret_detail)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < invitations->n; i++)
        MUST(json_array_append_new(list, to_json(&invitations->list[i])) == 0);
    enum apm_err err = json_replace_file(invitations->path, list, 0600, ret_detail);
    json_decref(list);
    return err;
}

enum apm_err invitations_open(struct invitations *invitations, const char *data_dir,
                              struct error_detail *ret_detail)
{
    json_t *list = nullptr;

    invitations->n = 0;
    (void)snprintf(invitations->path, sizeof(invitations->path), "%s/" FILE_NAME, data_dir);
    enum apm_err err = json_input_file(invitations->path, FILE_BYTES_MAX, 0, &list, ret_detail);
    if (err != APM_OK)
        return err == APM_ERR_NOT_FOUND ? APM_OK : err;
    for (size_t i = 0; i < json_array_size(list) && invitations->n < INVITATIONS_MAX; i++)
        if (from_json(json_array_get(list, i), &invitations->list[invitations->n]))
            invitations->n++;
    json_decref(list);
    return APM_OK;
}

/* ---- the list ---- */

static void take_out(struct invitations *invitations, uint32_t at)
{
    invitations->n--;
    invitations->list[at] = invitations->list[invitations->n];
}

static void drop_expired(struct invitations *invitations, uint64_t now_ms)
{
    for (uint32_t i = invitations->n; i > 0; i--)
        if (now_ms >= invitations->list[i - 1].expires_at_ms)
            take_out(invitations, i - 1);
}

/* One that nobody has used yet; n: there is none. */
static uint32_t find_open(const struct invitations *invitations, const char *id)
{
    uint32_t i = 0;

    while (i < invitations->n &&
           (invitations->list[i].is_spent || strcmp(invitations->list[i].id, id) != 0))
        i++;
    return i;
}

enum apm_err invitations_add(struct invitations *invitations, const char *id,
                             struct invitation_life life, struct hash *ret_secret,
                             struct error_detail *ret_detail)
{
    struct hash secret;

    drop_expired(invitations, life.now_ms);
    uint32_t at = find_open(invitations, id);
    if (at == INVITATIONS_MAX)
        return explain(ret_detail, APM_ERR_BUSY,
                       "%u invitations are open: wait until some expire, or revoke one",
                       INVITATIONS_MAX);
    randombytes_buf(secret.b, sizeof(secret.b));
    struct invitation *invitation = &invitations->list[at];
    *invitation = (struct invitation){.digest = digest_of(&secret),
                                      .expires_at_ms = life.now_ms + life.ttl_ms};
    (void)snprintf(invitation->id, sizeof(invitation->id), "%s", id);
    invitations->n += at == invitations->n;
    enum apm_err err = save(invitations, ret_detail);
    if (err == APM_OK)
        *ret_secret = secret;
    else
        take_out(invitations, at);
    return err;
}

enum apm_err invitations_revoke(struct invitations *invitations, const char *id, uint64_t now_ms,
                                struct error_detail *ret_detail)
{
    drop_expired(invitations, now_ms);
    uint32_t at = find_open(invitations, id);
    if (at == invitations->n)
        return explain(ret_detail, APM_ERR_NOT_FOUND,
                       "%s has no invitation of this node that could still be used", id);
    take_out(invitations, at);
    return save(invitations, ret_detail);
}

struct invitation *invitations_find(struct invitations *invitations, const struct hash *secret,
                                    uint64_t now_ms)
{
    const struct hash digest = digest_of(secret);

    drop_expired(invitations, now_ms);
    for (uint32_t i = 0; i < invitations->n; i++)
        if (hash_eq(&invitations->list[i].digest, &digest))
            return &invitations->list[i];
    return nullptr;
}

enum apm_err invitations_spend(struct invitations *invitations, struct invitation *invitation,
                               const struct card *card, uint64_t expires_at_ms,
                               struct error_detail *ret_detail)
{
    const struct invitation before = *invitation;

    if (strcmp(invitation->id, card->id) != 0)
        return explain(ret_detail, APM_ERR_DENIED, "the invitation is for %s, and this is %s",
                       invitation->id, card->id);
    if (invitation->is_spent) {
        char key[65];
        hex_encode(invitation->card.key.b, sizeof(struct key), key);
        if (memcmp(&invitation->card.signature, &card->signature, sizeof(struct sig)) == 0)
            return APM_OK;
        return explain(ret_detail, APM_ERR_DENIED,
                       "the invitation was used by another card of %s, at %.100s with the key "
                       "%.16s...: if that is not yours, somebody has stolen it",
                       card->id, invitation->card.address, key);
    }
    invitation->is_spent = true;
    invitation->card = *card;
    invitation->expires_at_ms = expires_at_ms;
    enum apm_err err = save(invitations, ret_detail);
    if (err != APM_OK)
        *invitation = before;
    return err;
}
