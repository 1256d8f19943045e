#include "common/platform/json/party_json.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"

/* nullptr for an empty text, and for bytes that are not UTF-8. */
static json_t *text_or_null(struct span text)
{
    return text.size > 0 ? json_stringn((const char *)text.data, text.size) : nullptr;
}

static json_t *signers_json(struct span keys)
{
    json_t *list = keys.size >= sizeof(struct key) ? json_array() : nullptr;

    for (size_t at = 0; at + sizeof(struct key) <= keys.size; at += sizeof(struct key))
        (void)json_array_append_new(list, json_of_hex(keys.data + at, sizeof(struct key)));
    return list;
}

json_t *party_json(const struct party *party)
{
    const bool has_key = !key_is_zero(&party->key) && !party_is_t0(party);
    const struct span member =
        party_is_t0(party) ? span_of_text(JOINT_ROOT_TEXT) : joint_name_span(&party->member);

    if (!party_is_set(party))
        return nullptr;
    return json_pack("{s:o*, s:o*, s:o*, s:o*}", "member", text_or_null(member), "key",
                     has_key ? json_of_hex(party->key.b, sizeof(party->key.b)) : nullptr, "login",
                     text_or_null(party->login), "signers", signers_json(party->signers));
}

bool party_of_json(const json_t *json, struct key room[PARTY_SIGNERS_MAX], struct party *ret_party)
{
    const json_t *signers = json_object_get(json, "signers");
    const struct span member = json_span(json_object_get(json, "member"));
    struct party party = {.key = {{0}}};
    size_t n = 0;

    if (json_hex(json_object_get(json, "key"), sizeof(party.key.b), party.key.b)) {
        party.member = joint_name_of(member);
        party.login = json_span(json_object_get(json, "login"));
    } else {
        party.key = span_is_text(member, JOINT_ROOT_TEXT) ? joint_root_key : (struct key){{0}};
        while (n < PARTY_SIGNERS_MAX &&
               json_hex(json_array_get(signers, n), sizeof(room[n].b), room[n].b))
            n++;
        party.signers = span_of(room, n * sizeof(*room));
    }
    json_t *written = party_json(&party);
    const bool is_exact = json_equal(written, json) && party.login.size <= EVENT_LOGIN_MAX;
    json_decref(written);
    if (is_exact)
        *ret_party = party;
    return is_exact;
}

json_t *tenure_json(const struct key_tenure *tenure)
{
    return json_pack("{s:o*, s:I, s:o*, s:I}", "member",
                     text_or_null(joint_name_span(&tenure->member)), "member_after",
                     (json_int_t)tenure->member_after, "login", text_or_null(tenure->login),
                     "login_after", (json_int_t)tenure->login_after);
}

struct key_tenure tenure_of_json(const json_t *json)
{
    return (struct key_tenure){
        joint_name_of(json_span(json_object_get(json, "member"))), json_u64(json, "member_after"),
        json_span(json_object_get(json, "login")), json_u64(json, "login_after")};
}

static void say_signers(const json_t *party, struct buf *out)
{
    const json_t *signers = json_object_get(party, "signers");
    const bool is_t0 = json_object_get(party, "member") != nullptr;

    (void)buf_text(out, is_t0 ? "T0" : "");
    for (size_t i = 0; i < json_array_size(signers); i++) {
        const char *lead = is_t0 ? ", signed by " : "the signers ";
        (void)buf_text(out, i == 0 ? lead : " and ");
        (void)buf_append_span(out, json_span(json_array_get(signers, i)));
    }
}

void party_say(const json_t *party, struct buf *out)
{
    if (json_object_get(party, "key") == nullptr) {
        say_signers(party, out);
        return;
    }
    char *login = json_show(json_object_get(party, "login"), 0);
    (void)buf_printf(out, "key %s", json_text(party, "key"));
    if (json_object_get(party, "member") != nullptr)
        (void)buf_printf(out, " of member %s", json_text(party, "member"));
    if (login != nullptr)
        (void)buf_printf(out, ", login %s", login);
    free(login);
}
