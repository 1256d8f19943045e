#include "common/platform/keys/keygen.h"

#include <limits.h>
#include <sodium.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "common/platform/os/slot_file.h"
#include "common/pure/base/must.h"
#include "common/pure/wire/wire.h"

#define PEM_SUFFIX ".pem"
#define PART_BYTES_MAX (256u * KIB) /* the safety record is the largest */

/* The files of one keygen, in the order they are written. */
enum part {
    PART_KEY,
    PART_FEED,
    PART_CURVE,
    PART_SAFETY = PART_CURVE + CARD_SERVICES_N,
    PART_CARD,
    PARTS
};

struct birth {
    char paths[PARTS][PATH_MAX];
    struct sign_pair sign;
    struct sign_pair feed;
    struct curve_pair curves[CARD_SERVICES_N];
    struct card card;
    struct passphrase own;               /* of the keys that were read */
    const struct passphrase *passphrase; /* for what is written; nullptr: none */
    bool has_signer;                     /* it holds the key, so `sign` is empty */
};

bool keygen_sibling(const char *output, const char *suffix, char *out, size_t capacity)
{
    size_t size = strlen(output);
    size_t stem = size - strlen(PEM_SUFFIX);
    if (size <= strlen(PEM_SUFFIX) || strcmp(output + stem, PEM_SUFFIX) != 0)
        return false;
    int written = snprintf(out, capacity, "%.*s.%s", (int)stem, output, suffix);
    return written > 0 && (size_t)written < capacity;
}

static bool name_files(const char *output, struct birth *birth)
{
    bool ok = keygen_sibling(output, "pem", birth->paths[PART_KEY], PATH_MAX) &&
              keygen_sibling(output, "feed.pem", birth->paths[PART_FEED], PATH_MAX) &&
              keygen_sibling(output, "safety", birth->paths[PART_SAFETY], PATH_MAX) &&
              keygen_sibling(output, "card.json", birth->paths[PART_CARD], PATH_MAX);
    for (unsigned i = 0; i < CARD_SERVICES_N && ok; i++) {
        char suffix[64];
        (void)snprintf(suffix, sizeof(suffix), "%s.pem", card_service_name((enum card_service)i));
        ok = keygen_sibling(output, suffix, birth->paths[PART_CURVE + i], PATH_MAX);
    }
    return ok;
}

static enum apm_err refuse_existing(const struct birth *birth, struct error_detail *ret_detail)
{
    for (unsigned i = 0; i < PARTS; i++) {
        if (access(birth->paths[i], F_OK) == 0)
            return explain(ret_detail, APM_ERR_BUSY,
                           "%s: exists already; choose another --output or move it away",
                           birth->paths[i]);
    }
    return APM_OK;
}

static enum apm_err sign_card(struct birth *birth, const struct keygen_signer *signer,
                              struct error_detail *ret_detail)
{
    if (signer != nullptr)
        return signer->sign(signer, &birth->card, ret_detail);
    card_sign(&birth->card, &birth->sign);
    return APM_OK;
}

static void fill(struct birth *birth, const struct keygen_options *options)
{
    struct card *card = &birth->card;
    birth->has_signer = options->signer != nullptr;
    if (!birth->has_signer)
        sign_pair_new(&birth->sign);
    card->key = birth->sign.public_key;
    sign_pair_new(&birth->feed);
    card->feed = birth->feed.public_key;
    randombytes_buf(card->instance.b, sizeof(card->instance.b));
    memcpy(card->id, options->id, strlen(options->id) + 1);
    memcpy(card->address, options->address, strlen(options->address) + 1);
    card->client_port = CARD_CLIENT_PORT;
    for (unsigned i = 0; i < CARD_SERVICES_N; i++) {
        curve_pair_new(&birth->curves[i]);
        card->services[i].curve = birth->curves[i].public_key;
        card->services[i].port = card_service_port((enum card_service)i);
    }
    card_set_ports(card, options->ports);
}

static enum apm_err write_safety(const struct birth *birth, struct error_detail *ret_detail)
{
    const char *path = birth->paths[PART_SAFETY];
    struct wire_safety record = {
        .counter = 1, .instance = birth->card.instance, .epoch = 1, .key = birth->card.key};
    uint8_t bytes[1024];
    size_t size = wire_encode(WIRE_safety, &record, bytes, sizeof(bytes));
    MUST(size > 0);
    enum apm_err err = slot_file_create(path, record.counter, span_of(bytes, size));
    if (err != APM_OK)
        return explain(ret_detail, err, "%s: cannot write: %s", path, file_write_err_text(err));
    return APM_OK;
}

static enum apm_err write_part(const struct birth *birth, unsigned part,
                               struct error_detail *ret_detail)
{
    const char *path = birth->paths[part];
    if (part == PART_KEY && birth->has_signer)
        return APM_OK;
    if (part == PART_KEY)
        return keyfile_write_sign(path, &birth->sign, birth->passphrase, ret_detail);
    if (part == PART_FEED)
        return keyfile_write_sign(path, &birth->feed, birth->passphrase, ret_detail);
    if (part == PART_SAFETY)
        return write_safety(birth, ret_detail);
    if (part == PART_CARD)
        return card_write(path, &birth->card, ret_detail);
    return keyfile_write_curve(path, &birth->curves[part - PART_CURVE], birth->passphrase,
                               ret_detail);
}

static enum apm_err write_all(const struct birth *birth, struct error_detail *ret_detail)
{
    for (unsigned part = 0; part < PARTS; part++) {
        enum apm_err err = write_part(birth, part, ret_detail);
        if (err == APM_OK)
            continue;
        /* The part that failed left nothing, or was somebody else's. */
        while (part-- > 0)
            new_file_undo(birth->paths[part]);
        return err;
    }
    return APM_OK;
}

static enum apm_err check_options(const char *output, const struct keygen_options *options,
                                  struct birth *birth, struct error_detail *ret_detail)
{
    if (!card_id_is_valid(options->id))
        return explain(
            ret_detail, APM_ERR_BAD_INPUT,
            "'%s' is not a valid id: use letters, digits, '.', '_' and '-', at most %u characters",
            options->id, ID_BYTES_MAX);
    if (!card_address_is_valid(options->address))
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "'%s' is not a valid address: " CARD_ADDRESS_HINT, options->address);
    if (!name_files(output, birth))
        return explain(ret_detail, APM_ERR_BAD_INPUT, "--output %s: must end in .pem", output);
    return refuse_existing(birth, ret_detail);
}

enum apm_err keygen_write(const char *output, const struct keygen_options *options,
                          struct card *ret_card, struct error_detail *ret_detail)
{
    struct birth *birth = calloc(1, sizeof(*birth));
    MUST(birth != nullptr);
    enum apm_err err = check_options(output, options, birth, ret_detail);
    if (err == APM_OK) {
        fill(birth, options);
        err = sign_card(birth, options->signer, ret_detail);
    }
    if (err == APM_OK) {
        birth->passphrase = options->passphrase;
        err = write_all(birth, ret_detail);
    }
    if (err == APM_OK && ret_card != nullptr)
        *ret_card = birth->card;
    sodium_memzero(birth, sizeof(*birth));
    free(birth);
    return err;
}

static enum apm_err read_birth(const char *key_file, const struct passphrase *typed,
                               struct birth *birth, struct error_detail *ret_detail)
{
    if (!name_files(key_file, birth))
        return explain(ret_detail, APM_ERR_BAD_INPUT, "%s: must end in .pem", key_file);
    enum apm_err err = birth->has_signer ? APM_OK
                                         : keyfile_open_sign(birth->paths[PART_KEY], typed,
                                                             &birth->sign, ret_detail);
    if (err == APM_OK)
        err = keyfile_open_sign(birth->paths[PART_FEED], typed, &birth->feed, ret_detail);
    for (unsigned i = 0; i < CARD_SERVICES_N && err == APM_OK; i++)
        err =
            keyfile_open_curve(birth->paths[PART_CURVE + i], typed, &birth->curves[i], ret_detail);
    if (err == APM_OK)
        err = card_read(birth->paths[PART_CARD], &birth->card, ret_detail);
    if (err == APM_OK && !birth->has_signer && !key_eq(&birth->card.key, &birth->sign.public_key))
        err = explain(ret_detail, APM_ERR_KEY_FILE, "%s is not the card of %s",
                      birth->paths[PART_CARD], key_file);
    return err;
}

/* The first private key with this protection; PART_SAFETY: there is none. */
static unsigned find_key(const struct birth *birth, enum keyfile_protection protection)
{
    unsigned part = 0;

    while (part < PART_SAFETY && keyfile_protection_of(birth->paths[part]) != protection)
        part++;
    return part;
}

bool keygen_find(const char *key_file, enum keyfile_protection protection, char ret_path[PATH_MAX])
{
    struct birth *birth = calloc(1, sizeof(*birth));
    MUST(birth != nullptr);
    unsigned part = name_files(key_file, birth) ? find_key(birth, protection) : PART_SAFETY;

    if (part < PART_SAFETY)
        memcpy(ret_path, birth->paths[part], PATH_MAX);
    free(birth);
    return part < PART_SAFETY;
}

enum apm_err keygen_encrypt(const char *key_file, const struct passphrase *passphrase,
                            struct error_detail *ret_detail)
{
    struct birth *birth = calloc(1, sizeof(*birth));
    MUST(birth != nullptr);
    birth->has_signer = keyfile_protection_of(key_file) == KEYFILE_UNKNOWN;
    enum apm_err err = read_birth(key_file, passphrase, birth, ret_detail);

    for (unsigned part = birth->has_signer ? PART_FEED : PART_KEY;
         part < PART_SAFETY && err == APM_OK; part++)
        err = keyfile_encrypt(birth->paths[part], passphrase, ret_detail);
    sodium_memzero(birth, sizeof(*birth));
    free(birth);
    return err;
}

/* If any of the keys was encrypted, all copies are. */
static enum apm_err keep_encrypted(struct birth *birth, struct error_detail *ret_detail)
{
    if (find_key(birth, KEYFILE_ENCRYPTED) == PART_SAFETY)
        return APM_OK;
    birth->passphrase = &birth->own;
    return passphrase_read(&birth->own, ret_detail);
}

enum apm_err keygen_renew(const char *key_file, const char *output,
                          const struct keygen_signer *signer, struct card *ret_card,
                          struct error_detail *ret_detail)
{
    struct birth *birth = calloc(1, sizeof(*birth));
    MUST(birth != nullptr);
    birth->has_signer = signer != nullptr;
    enum apm_err err = read_birth(key_file, nullptr, birth, ret_detail);
    if (err == APM_OK)
        err = keep_encrypted(birth, ret_detail);
    if (err == APM_OK && !name_files(output, birth))
        err = explain(ret_detail, APM_ERR_BAD_INPUT, "%s: must end in .pem", output);
    if (err == APM_OK)
        err = refuse_existing(birth, ret_detail);
    if (err == APM_OK) {
        randombytes_buf(birth->card.instance.b, sizeof(birth->card.instance.b));
        err = sign_card(birth, signer, ret_detail);
    }
    if (err == APM_OK)
        err = write_all(birth, ret_detail);
    if (err == APM_OK)
        *ret_card = birth->card;
    sodium_memzero(birth, sizeof(*birth));
    free(birth);
    return err;
}

/* ---- the files that a node uses next ---- */

/* Those of the node, and the next ones. */
struct succession {
    struct birth own, next;
};

static enum apm_err name_succession(const char *key_file, struct succession *ret_succession,
                                    struct error_detail *ret_detail)
{
    char next[PATH_MAX];
    if (name_files(key_file, &ret_succession->own) &&
        keygen_sibling(key_file, "next.pem", next, sizeof(next)) &&
        name_files(next, &ret_succession->next))
        return APM_OK;
    return explain(ret_detail, APM_ERR_BAD_INPUT, "%s: must end in .pem, and be shorter", key_file);
}

static enum apm_err copy(const char *from, const char *to, int mode,
                         struct error_detail *ret_detail)
{
    struct buf content;
    enum apm_err err = file_read(from, PART_BYTES_MAX, &content);
    if (err != APM_OK)
        return explain(ret_detail, err, "%s: %s", from, apm_err_text(err));
    err = new_file_replace(to, buf_span(&content), mode);
    sodium_memzero(content.data, content.size);
    buf_release(&content);
    return err == APM_OK ? err : explain(ret_detail, err, "%s: %s", to, file_write_err_text(err));
}

enum apm_err keygen_stage(const char *from, const struct passphrase *typed, const char *key_file,
                          bool has_signer, struct error_detail *ret_detail)
{
    struct succession *files = calloc(1, sizeof(*files));
    struct birth *given = calloc(1, sizeof(*given));
    MUST(files != nullptr && given != nullptr);
    given->has_signer = has_signer;
    const unsigned first = has_signer && access(from, F_OK) != 0 ? PART_FEED : PART_KEY;
    enum apm_err err = name_succession(key_file, files, ret_detail);
    if (err == APM_OK)
        err = read_birth(from, typed, given, ret_detail);
    if (err == APM_OK) { /* others that waited are nobody's from here on */
        new_file_undo(files->next.paths[PART_CARD]);
        new_file_undo(files->next.paths[PART_KEY]);
    }
    for (unsigned part = first; part < PARTS && err == APM_OK; part++)
        err = copy(given->paths[part], files->next.paths[part], part == PART_CARD ? 0644 : 0600,
                   ret_detail);
    sodium_memzero(given, sizeof(*given));
    free(given);
    free(files);
    return err;
}

static enum apm_err move(const char *from, const char *to, struct error_detail *ret_detail)
{
    enum apm_err err = new_file_move(from, to);
    if (err == APM_OK || err == APM_ERR_NOT_FOUND) /* moved before an interruption */
        return APM_OK;
    return explain(ret_detail, err, "%s: %s", to, apm_err_text(err));
}

/* The safety record goes first and the card last, so that both tell of an interruption. */
enum apm_err keygen_take_up(const char *key_file, struct error_detail *ret_detail)
{
    struct succession *files = calloc(1, sizeof(*files));
    MUST(files != nullptr);
    enum apm_err err = name_succession(key_file, files, ret_detail);
    if (err == APM_OK)
        err = move(files->next.paths[PART_SAFETY], files->own.paths[PART_SAFETY], ret_detail);
    for (unsigned part = 0; part < PARTS && err == APM_OK; part++)
        err = move(files->next.paths[part], files->own.paths[part], ret_detail);
    free(files);
    return err;
}

enum apm_err keygen_next_card(const char *key_file, struct card *ret_card,
                              struct error_detail *ret_detail)
{
    char next[PATH_MAX], path[PATH_MAX];
    if (!keygen_sibling(key_file, "next.pem", next, sizeof(next)) ||
        !keygen_sibling(next, "card.json", path, sizeof(path)) || access(path, F_OK) != 0)
        return APM_ERR_NOT_FOUND;
    return card_read(path, ret_card, ret_detail);
}

enum apm_err keygen_resume(const char *key_file, struct error_detail *ret_detail)
{
    struct succession *files = calloc(1, sizeof(*files));
    MUST(files != nullptr);
    enum apm_err err = name_succession(key_file, files, ret_detail);
    bool is_interrupted = err == APM_OK && access(files->next.paths[PART_CARD], F_OK) == 0 &&
                          access(files->next.paths[PART_SAFETY], F_OK) != 0;
    free(files);
    return is_interrupted ? keygen_take_up(key_file, ret_detail) : err;
}

bool keygen_has_record(const char *key_file, const struct card *card)
{
    struct slot_file *file = nullptr;
    struct wire_safety record;
    struct span bytes;
    uint64_t counter;
    bool is_torn;
    char path[PATH_MAX];

    if (!keygen_sibling(key_file, "safety", path, sizeof(path)))
        return false;
    enum apm_err err = slot_file_open(path, &file);
    if (err != APM_OK)
        return err != APM_ERR_NOT_FOUND && err != APM_ERR_CORRUPT;
    slot_file_newest(file, &counter, &bytes, &is_torn);
    bool is_usable = wire_decode_as(WIRE_safety, bytes, &record) == WIRE_OK &&
                     record.observing == 0 && hash_eq(&record.instance, &card->instance);
    slot_file_close(&file);
    return is_usable;
}

enum apm_err keygen_renew_in_place(const char *key_file, const struct keygen_signer *signer,
                                   struct card *ret_card, struct error_detail *ret_detail)
{
    char next[PATH_MAX];

    if (!keygen_sibling(key_file, "next.pem", next, sizeof(next)))
        return explain(ret_detail, APM_ERR_BAD_INPUT, "%s: must end in .pem", key_file);
    enum apm_err err = keygen_renew(key_file, next, signer, ret_card, ret_detail);
    return err == APM_OK ? keygen_take_up(key_file, ret_detail) : err;
}

enum apm_err key_new(const char *output, const struct passphrase *passphrase, struct key *ret_key,
                     struct error_detail *ret_detail)
{
    struct sign_pair pair;
    sign_pair_new(&pair);
    enum apm_err err = keyfile_write_sign(output, &pair, passphrase, ret_detail);
    if (err == APM_OK && ret_key != nullptr)
        *ret_key = pair.public_key;
    sign_pair_wipe(&pair);
    return err;
}
