/* Who the node is: its keys, its genesis, and whether its settings say the same. */
#include "services/cli/ops/doctor/doctor.h"

#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/keys/keygen.h"
#include "common/platform/os/mem.h"

constexpr unsigned PATH_BYTES = 1200;

/* The services run as the owner of the node's data. A volume of Kubernetes belongs to root, and is
 * open to their group. */
static uid_t user_of_services(const struct stat *data_dir)
{
    return data_dir->st_uid == 0 && (data_dir->st_mode & S_IWGRP) != 0 ? geteuid()
                                                                       : data_dir->st_uid;
}

static void check_owner(struct doctor *doctor, const char *path, bool is_safety_file)
{
    const char *data_dir = conf_str(doctor->conf, SETTING_data_dir);
    struct stat file, home;
    if (stat(path, &file) != 0) {
        doctor_report(doctor, FINDING_BAD, "keys", "%s: %m", path);
        doctor_next(doctor, "%-s",
                    is_safety_file
                        ? "move it back if it was moved, but never take an older copy; if it is "
                          "lost: apm2 help consensus reinstate"
                        : "restore it from where this node's keys are kept; a new node makes all "
                          "with: apm2 consensus keygen");
    } else if (stat(data_dir, &home) == 0 && file.st_uid != user_of_services(&home)) {
        doctor_report(doctor, FINDING_BAD, "keys", "%s does not belong to the owner of %s", path,
                      data_dir);
        doctor_next(doctor, "chown --reference=%s %s", data_dir, path);
    }
}

/* Another program may keep the key and the safety record elsewhere. */
static bool signs_itself(const struct doctor *doctor)
{
    return conf_str(doctor->conf, SETTING_signer)[0] == 0;
}

static void check_siblings(struct doctor *doctor, const char *key_file)
{
    static const char *const suffixes[] = {
        "pem", "safety", "feed.pem", "consensus.pem", "anti-entropy.pem", "schema-registry.pem"};
    size_t before = json_array_size(doctor->findings);
    for (size_t i = signs_itself(doctor) ? 0 : 2; i < N_ELEMENTS(suffixes); i++) {
        char path[PATH_BYTES];
        if (keygen_sibling(key_file, suffixes[i], path, sizeof(path)))
            check_owner(doctor, path, strcmp(suffixes[i], "safety") == 0);
    }
    if (json_array_size(doctor->findings) == before)
        doctor_report(doctor, FINDING_OK, "keys", "%s and what lies beside it", key_file);
}

/* The validator of this name, whatever its key; their number if there is none. */
static uint32_t find_name(const struct doctor *doctor)
{
    const struct membership *members = &doctor->members->members;
    const char *name = conf_str(doctor->conf, SETTING_node);
    uint32_t i = 0;

    while (i < members->n && strcmp(members->cards[i].id, name) != 0)
        i++;
    return i;
}

/* New keys would not help a node that the cluster knows by its old ones. */
static void say_no_key(struct doctor *doctor, const char *key_file)
{
    const char *name = conf_str(doctor->conf, SETTING_node);

    doctor_report(doctor, FINDING_BAD, "keys", "key_file \"%s\": %m", key_file);
    if (doctor->members != nullptr)
        doctor->self = find_name(doctor);
    if (doctor->members != nullptr && doctor->self < doctor->members->members.n)
        doctor_next(doctor, "restore it from where this node's keys are kept; if it is lost: "
                            "apm2 help consensus rotate-key");
    else
        doctor_next(doctor, "apm2 consensus keygen --output %s --id %s --address %s",
                    key_file[0] != 0 ? key_file : "/etc/apm2/keys/n1.pem", name,
                    conf_str(doctor->conf, SETTING_address));
}

/* A key that was replaced, or a node that is not to vote, yet or any more. */
static void say_no_validator(struct doctor *doctor, const char *key_file)
{
    const char *name = conf_str(doctor->conf, SETTING_node);

    if (find_name(doctor) < doctor->members->members.n) {
        doctor_report(doctor, FINDING_BAD, "keys",
                      "the cluster has registered another key for %s than that in %s", name,
                      key_file);
        doctor_next(doctor,
                    "apm2 consensus rotate-key --id %s --key-file FILE, with that key's "
                    "files, or with new ones",
                    name);
    } else {
        doctor_report(doctor, FINDING_WARN, "keys",
                      "%s is no validator: it follows, and votes on nothing", name);
        doctor_next(doctor, "apm2 help consensus add-validator");
    }
}

/* The card tells it, too, if the secret is elsewhere, or its passphrase is not for this command. */
static enum apm_err read_own_key(const struct doctor *doctor, const char *key_file,
                                 struct key *ret_key, struct error_detail *ret_detail)
{
    char path[PATH_BYTES];
    struct sign_pair pair;
    struct card card;
    bool is_closed =
        !signs_itself(doctor) || (!passphrase_is_given() && keyfile_is_encrypted(key_file));

    if (is_closed && keygen_sibling(key_file, "card.json", path, sizeof(path))) {
        enum apm_err err = card_read(path, &card, ret_detail);
        *ret_key = card.key;
        return err;
    }
    enum apm_err err = keyfile_read_sign(key_file, &pair, ret_detail);
    *ret_key = pair.public_key;
    sign_pair_wipe(&pair);
    return err;
}

/* Which validator it is, by its key. */
static void find_self(struct doctor *doctor, const char *key_file)
{
    struct error_detail detail;
    struct key key;
    if (read_own_key(doctor, key_file, &key, &detail) != APM_OK) {
        doctor_report(doctor, FINDING_BAD, "keys", "%s", detail.text);
        doctor_next(doctor, "sudo apm2 doctor, if it is only this user who may not read it");
        return;
    }
    const struct membership *members = &doctor->members->members;
    for (doctor->self = 0; doctor->self < members->n; doctor->self++)
        if (key_eq(&members->cards[doctor->self].key, &key))
            break;
    if (doctor->self == members->n)
        say_no_validator(doctor, key_file);
}

/* False, and reported: there is no genesis to know them by. */
static bool find_members(struct doctor *doctor)
{
    struct error_detail detail;

    if (genesis_read(conf_str(doctor->conf, SETTING_genesis), &doctor->genesis, &detail) !=
        APM_OK) {
        doctor_report(doctor, FINDING_BAD, "genesis", "%s", detail.text);
        doctor_next(doctor, "copy it from another node; a new cluster makes it once: "
                            "apm2 help consensus genesis create");
        return false;
    }
    doctor->members = mem_new(1, sizeof(*doctor->members));
    membership_follow(conf_str(doctor->conf, SETTING_run_dir), doctor->genesis, doctor->members);
    doctor->self = doctor->members->members.n;
    return true;
}

void doctor_keys(struct doctor *doctor)
{
    const char *key_file = conf_str(doctor->conf, SETTING_key_file);
    bool has_members = find_members(doctor);

    if (signs_itself(doctor) && access(key_file, F_OK) != 0) {
        say_no_key(doctor, key_file);
        return;
    }
    check_siblings(doctor, key_file);
    if (has_members)
        find_self(doctor, key_file);
}

static void compare_port(struct doctor *doctor, enum setting listening, unsigned on_card)
{
    const enum setting setting = conf_advertised(doctor->conf, listening);
    const char *name = conf_setting(setting)->name;
    const unsigned set = (unsigned)conf_u64(doctor->conf, setting);

    if (set == on_card)
        return;
    doctor_report(doctor, FINDING_BAD, "settings", "%s is %u, but peers and clients use %u", name,
                  set, on_card);
    if (setting != listening)
        doctor_next(doctor, "apm2 consensus change-address  # or set %s: %u in %s", name, on_card,
                    doctor->node->config);
    else
        doctor_next(doctor, "set %s: %u in %s, or advertised_%s if that port is forwarded", name,
                    on_card, doctor->node->config, name);
}

/* Peers go by the card; what the settings say otherwise misleads people, or cuts the node off. */
static void compare_with_card(struct doctor *doctor, const struct card *card)
{
    const struct {
        const char *name;
        const char *set;
        const char *on_card;
    } texts[] = {
        {"node", conf_str(doctor->conf, SETTING_node), card->id},
        {"address", conf_str(doctor->conf, SETTING_address), card->address},
    };
    for (size_t i = 0; i < N_ELEMENTS(texts); i++) {
        if (strcmp(texts[i].set, texts[i].on_card) == 0)
            continue;
        doctor_report(doctor, FINDING_WARN, "settings", "%s is %s, but %s on this node's card",
                      texts[i].name, texts[i].set, texts[i].on_card);
        doctor_next(doctor, "set %s: %s in %s", texts[i].name, texts[i].on_card,
                    doctor->node->config);
    }
    compare_port(doctor, SETTING_port, card_ports_of(card).consensus);
    compare_port(doctor, SETTING_client_port, card->client_port);
    compare_port(doctor, SETTING_anti_entropy_port, card_ports_of(card).anti_entropy);
}

void doctor_card(struct doctor *doctor)
{
    if (doctor->members != nullptr && doctor->self < doctor->members->members.n)
        compare_with_card(doctor, &doctor->members->members.cards[doctor->self]);
}
