/* keyfile: readable by openssl, unreadable by others, refused when damaged. */
#include "common/platform/keys/key_content.h"
#include "tests/support/unit.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/keys/keyfile.h"

static char directory[64];
static char path[96];
static struct error_detail detail;

static void fixture(void)
{
    snprintf(directory, sizeof(directory), "/tmp/apm2-key-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(path, sizeof(path), "%s/k.pem", directory);
}

static void cleanup(void)
{
    char command[96];
    snprintf(command, sizeof(command), "rm -r %s", directory);
    ck_assert_int_eq(system(command), 0);
}

static void write_text(const char *text)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    ck_assert_int_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    close(fd);
}

/* The 32 raw public bytes at the end of what openssl derives from our file. */
static void openssl_public(uint8_t ret_key[32], const char *options)
{
    char command[256];
    snprintf(command, sizeof(command), "openssl pkey -in %s -pubout -outform DER %s", path,
             options);
    FILE *pipe = popen(command, "r");
    ck_assert_ptr_nonnull(pipe);
    uint8_t der[128];
    size_t size = fread(der, 1, sizeof(der), pipe);
    ck_assert_int_eq(pclose(pipe), 0);
    ck_assert_uint_eq(size, 44);
    memcpy(ret_key, der + 12, 32);
}

START_TEST(openssl_derives_the_same_signing_key)
{
    struct sign_pair pair;
    struct sign_pair read;
    sign_pair_new(&pair);
    ck_assert_int_eq(keyfile_write_sign(path, &pair, nullptr, &detail), APM_OK);
    ck_assert_int_eq(keyfile_read_sign(path, &read, &detail), APM_OK);
    ck_assert_mem_eq(&pair, &read, sizeof(pair));
    uint8_t theirs[32];
    openssl_public(theirs, "");
    ck_assert_mem_eq(theirs, pair.public_key.b, 32);
    struct stat status;
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_uint_eq(status.st_mode & 07777, 0600);
    ck_assert_int_eq(keyfile_write_sign(path, &pair, nullptr, &detail), APM_ERR_BUSY);
}
END_TEST

START_TEST(openssl_derives_the_same_curve_key)
{
    struct curve_pair pair;
    struct curve_pair read;
    curve_pair_new(&pair);
    ck_assert_int_eq(keyfile_write_curve(path, &pair, nullptr, &detail), APM_OK);
    ck_assert_int_eq(keyfile_read_curve(path, &read, &detail), APM_OK);
    ck_assert_mem_eq(&pair, &read, sizeof(pair));
    uint8_t theirs[32];
    openssl_public(theirs, "");
    ck_assert_mem_eq(theirs, pair.public_key.b, 32);
}
END_TEST

START_TEST(openssl_keys_are_read)
{
    char command[256];
    snprintf(command, sizeof(command), "umask 077; openssl genpkey -algorithm ed25519 -out %s",
             path);
    ck_assert_int_eq(system(command), 0);
    struct sign_pair pair;
    ck_assert_int_eq(keyfile_read_sign(path, &pair, &detail), APM_OK);
    uint8_t theirs[32];
    openssl_public(theirs, "");
    ck_assert_mem_eq(theirs, pair.public_key.b, 32);
    struct curve_pair curve;
    ck_assert_int_eq(keyfile_read_curve(path, &curve, &detail), APM_ERR_KEY_FILE);
    ck_assert_ptr_nonnull(strstr(detail.text, "holds an ed25519 key"));
}
END_TEST

START_TEST(modes_open_to_others_are_refused)
{
    static const mode_t modes[] = {0640, 0604, 0620, 0602, 0644, 0666};
    struct sign_pair pair;
    sign_pair_new(&pair);
    ck_assert_int_eq(keyfile_write_sign(path, &pair, nullptr, &detail), APM_OK);
    ck_assert_int_eq(chmod(path, modes[_i]), 0);
    ck_assert_int_eq(keyfile_read_sign(path, &pair, &detail), APM_ERR_KEY_FILE);
    char mode[8];
    snprintf(mode, sizeof(mode), "%04o", modes[_i]);
    ck_assert_ptr_nonnull(strstr(detail.text, mode));
    ck_assert_ptr_nonnull(strstr(detail.text, "chmod 600"));
}
END_TEST

START_TEST(another_users_file_is_refused)
{
    if (geteuid() != 0)
        return; /* only root can give a file away */
    struct sign_pair pair;
    sign_pair_new(&pair);
    ck_assert_int_eq(keyfile_write_sign(path, &pair, nullptr, &detail), APM_OK);
    ck_assert_int_eq(chown(path, 12345, 12345), 0);
    ck_assert_int_eq(keyfile_read_sign(path, &pair, &detail), APM_ERR_KEY_FILE);
    ck_assert_ptr_nonnull(strstr(detail.text, "12345"));
}
END_TEST

START_TEST(root_makes_and_uses_keys_of_the_folders_owner)
{
    struct stat info;
    char folder[] = "/tmp/apm2-keys-XXXXXX", inside[64];
    struct sign_pair pair;
    if (geteuid() != 0)
        return;
    ck_assert_ptr_nonnull(mkdtemp(folder));
    ck_assert_int_eq(chown(folder, 12345, 12345), 0);
    snprintf(inside, sizeof(inside), "%s/n1.pem", folder);
    sign_pair_new(&pair);
    ck_assert_int_eq(keyfile_write_sign(inside, &pair, nullptr, &detail), APM_OK);
    ck_assert_int_eq(stat(inside, &info), 0);
    ck_assert_uint_eq(info.st_uid, 12345);
    ck_assert_int_eq(keyfile_read_sign(inside, &pair, &detail), APM_OK);
    ck_assert_int_eq(unlink(inside), 0);
    ck_assert_int_eq(rmdir(folder), 0);
}
END_TEST

#define BEGIN "-----BEGIN PRIVATE KEY-----\n"
#define END "\n-----END PRIVATE KEY-----\n"
#define BODY "MC4CAQAwBQYDK2VwBCIEINTuctv5E1hK1bbY8fdp+K06/nwoy/HU++CXqI9EdVhC"

static const struct row {
    const char *label;
    const char *text;
    enum apm_err want;
} rows[] = {
    {"as the RFC prints it", BEGIN BODY END, APM_OK},
    {"wrapped lines",
     BEGIN "MC4CAQAwBQYDK2VwBCIEINTuctv5E1hK\r\n1bbY8fdp+K06/nwoy/HU++CXqI9EdVhC" END, APM_OK},
    {"empty", "", APM_ERR_KEY_FILE},
    {"no end", BEGIN BODY, APM_ERR_KEY_FILE},
    {"no begin", BODY END, APM_ERR_KEY_FILE},
    {"nothing inside", BEGIN END, APM_ERR_KEY_FILE},
    {"cut body", BEGIN "MC4CAQAwBQYDK2VwBCIEINTuctv5E1hK" END, APM_ERR_KEY_FILE},
    {"bad character", BEGIN "MC4CAQAwBQYDK2VwBCIEINTuctv5E1hK1bbY8fdp+K06!nwoy/HU++CXqI9EdVhC" END,
     APM_ERR_KEY_FILE},
    {"one byte more", BEGIN BODY "AA==" END, APM_ERR_KEY_FILE},
    {"another algorithm",
     BEGIN "MC4CAQAwBQYDK2VxBCIEINTuctv5E1hK1bbY8fdp+K06/nwoy/HU++CXqI9EdVhC" END,
     APM_ERR_KEY_FILE},
    {"text around", "hello\n" BEGIN BODY END "regards, caf\xe9\n", APM_OK},
    {"a byte order mark", "\xef\xbb\xbf" BEGIN BODY END, APM_OK},
    {"quoted in a mail", "> " BEGIN "> " BODY "\n> -----END PRIVATE KEY-----", APM_OK},
    {"as a secret of a CI system",
     "-----BEGIN PRIVATE KEY-----\\r\\n" BODY "\\n-----END PRIVATE KEY-----", APM_OK},
    {"beyond ASCII",
     BEGIN "MC4CAQAwBQYDK2VwBCIEINTuctv5E1hK1bbY8fdp+K06\xe9nwoy/HU++CXqI9EdVhC" END,
     APM_ERR_KEY_FILE},
    {"a second key after", BEGIN BODY END BEGIN BODY END, APM_ERR_KEY_FILE},
};

START_TEST(texts)
{
    const struct row *row = &rows[_i];
    write_text(row->text);
    struct sign_pair pair;
    enum apm_err got = keyfile_read_sign(path, &pair, &detail);
    ck_assert_msg(got == row->want, "%s: got %d", row->label, got);
}
END_TEST

START_TEST(what_is_no_file_is_refused)
{
    struct sign_pair pair;
    ck_assert_int_eq(keyfile_read_sign(path, &pair, &detail), APM_ERR_NOT_FOUND);
    ck_assert_int_eq(keyfile_read_sign(directory, &pair, &detail), APM_ERR_KEY_FILE);
    ck_assert_int_eq(mkfifo(path, 0600), 0);
    ck_assert_int_eq(keyfile_read_sign(path, &pair, &detail), APM_ERR_KEY_FILE);
}
END_TEST

/* ---- encrypted files ---- */

static const struct passphrase right = {"two words"};

static void shell(const char *line)
{
    char command[512];
    snprintf(command, sizeof(command), "cd %s && umask 077 && %s", directory, line);
    ck_assert_int_eq(system(command), 0);
}

/* For tests of where the passphrase comes from. Our own encryption is slow on purpose. */
static void write_cheaply(const struct sign_pair *pair, const struct passphrase *passphrase)
{
    ck_assert_int_eq(keyfile_write_sign(path, pair, nullptr, &detail), APM_OK);
    ck_assert_int_eq(setenv("WORDS", passphrase->text, 1), 0);
    shell("openssl pkcs8 -topk8 -v2 aes-256-cbc -iter 1 -passout env:WORDS -in k.pem -out new.pem"
          " && mv new.pem k.pem");
    ck_assert(keyfile_is_encrypted(path));
}

static void give_passphrase(const char *text)
{
    char file[128];
    snprintf(file, sizeof(file), "%s/passphrase", directory);
    int fd = open(file, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    ck_assert_int_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    close(fd);
    ck_assert_int_eq(setenv("APM2_PASSPHRASE_FILE", file, 1), 0);
}

START_TEST(openssl_opens_what_we_encrypt)
{
    struct sign_pair pair, read;
    uint8_t theirs[32];
    sign_pair_new(&pair);
    ck_assert_int_eq(keyfile_write_sign(path, &pair, &right, &detail), APM_OK);
    ck_assert(keyfile_is_encrypted(path));
    openssl_public(theirs, "-passin 'pass:two words'");
    ck_assert_mem_eq(theirs, pair.public_key.b, 32);

    give_passphrase("two words\nanother line");
    ck_assert_msg(keyfile_read_sign(path, &read, &detail) == APM_OK, "%s", detail.text);
    ck_assert_mem_eq(&pair, &read, sizeof(pair));
}
END_TEST

START_TEST(curve_keys_are_encrypted_too)
{
    struct curve_pair pair, read;
    curve_pair_new(&pair);
    ck_assert_int_eq(keyfile_write_curve(path, &pair, &right, &detail), APM_OK);
    give_passphrase("two words");
    ck_assert_int_eq(keyfile_read_curve(path, &read, &detail), APM_OK);
    ck_assert_mem_eq(&pair, &read, sizeof(pair));
}
END_TEST

/* Each way in which openssl encrypts a new key today. */
static const char *const ciphers[] = {"-v2 aes-256-cbc", "-v2 aes-128-cbc -iter 10000", "-scrypt",
                                      "-v2 des3 -v2prf hmacWithSHA512"};

START_TEST(what_openssl_encrypts_is_opened)
{
    struct sign_pair pair;
    uint8_t theirs[32];
    char command[400];
    snprintf(command, sizeof(command),
             "umask 077; openssl genpkey -algorithm ed25519 |"
             " openssl pkcs8 -topk8 %s -passout 'pass:two words' -out %s",
             ciphers[_i], path);
    ck_assert_int_eq(system(command), 0);
    openssl_public(theirs, "-passin 'pass:two words'");
    ck_assert_msg(keyfile_open_sign(path, &right, &pair, &detail) == APM_OK, "%s", detail.text);
    ck_assert_mem_eq(theirs, pair.public_key.b, 32);
}
END_TEST

START_TEST(the_service_managers_credential_opens_it)
{
    struct sign_pair pair;
    char credential[128];
    sign_pair_new(&pair);
    write_cheaply(&pair, &right);
    give_passphrase("two words\n");
    snprintf(credential, sizeof(credential), "%s/apm2.passphrase", directory);
    ck_assert_int_eq(rename(getenv("APM2_PASSPHRASE_FILE"), credential), 0);
    /* An access list of the service manager looks like this. */
    ck_assert_int_eq(chmod(credential, 0440), 0);
    ck_assert_int_eq(unsetenv("APM2_PASSPHRASE_FILE"), 0);
    ck_assert_int_eq(setenv("CREDENTIALS_DIRECTORY", directory, 1), 0);
    ck_assert_msg(keyfile_read_sign(path, &pair, &detail) == APM_OK, "%s", detail.text);
    unlink(credential);
}
END_TEST

static void refuse(const char *reason)
{
    struct sign_pair pair;
    ck_assert_int_eq(keyfile_read_sign(path, &pair, &detail), APM_ERR_KEY_FILE);
    ck_assert_msg(strstr(detail.text, reason) != nullptr, "%s", detail.text);
}

START_TEST(a_missing_or_wrong_passphrase_is_named)
{
    struct sign_pair pair;
    sign_pair_new(&pair);
    write_cheaply(&pair, &right);
    refuse("set APM2_PASSPHRASE_FILE");
    ck_assert_int_eq(setenv("CREDENTIALS_DIRECTORY", directory, 1), 0);
    refuse("credential apm2.passphrase"); /* the manager gave others */
    give_passphrase("two word");
    refuse("the passphrase is wrong");
    give_passphrase("two words \n");
    refuse("ends with a blank");
    give_passphrase("\ntwo words");
    refuse("first line");
    give_passphrase("two words");
    ck_assert_int_eq(chmod(getenv("APM2_PASSPHRASE_FILE"), 0644), 0);
    refuse("chmod 600");
    ck_assert_int_eq(unlink(getenv("APM2_PASSPHRASE_FILE")), 0);
    refuse("cannot open it");
}
END_TEST

/* One in 256 wrong passphrases leaves a good padding. */
START_TEST(no_wrong_passphrase_gives_a_key)
{
    struct sign_pair pair;
    char command[300];
    snprintf(command, sizeof(command),
             "umask 077; openssl genpkey -algorithm ed25519 |"
             " openssl pkcs8 -topk8 -v2 aes-256-cbc -iter 1 -passout 'pass:two words' -out %s",
             path);
    ck_assert_int_eq(system(command), 0);
    for (unsigned i = 0; i < 2000; i++) {
        struct passphrase wrong;
        snprintf(wrong.text, sizeof(wrong.text), "%u", i);
        ck_assert_int_eq(keyfile_open_sign(path, &wrong, &pair, &detail), APM_ERR_KEY_FILE);
        ck_assert_msg(strstr(detail.text, "passphrase is wrong") != nullptr, "%s", detail.text);
    }
}
END_TEST

static const struct {
    const char *algorithm;
    const char *options;
    const char *filter;
    const char *reason;
} strange[] = {
    {"ed25519", "-v1 PBE-SHA1-RC4-40 -provider legacy -provider default", "cat",
     "openssl pkcs8 -topk8"},
    {"ed448", "", "cat", "neither an ed25519"},
    {"x25519", "", "cat", "an X25519 key where"},
    {"ed25519", "", "sed 2d", "damaged"},
};

START_TEST(strange_files_are_explained)
{
    char command[400];
    snprintf(command, sizeof(command),
             "umask 077; openssl genpkey -algorithm %s |"
             " openssl pkcs8 -topk8 -passout 'pass:two words' %s | %s > %s",
             strange[_i].algorithm, strange[_i].options, strange[_i].filter, path);
    ck_assert_int_eq(system(command), 0);
    give_passphrase("two words");
    refuse(strange[_i].reason);
}
END_TEST

/* ---- as people save them ---- */

/* Runs a shell command in the test's directory. */
#define MAKE(algorithm) "openssl genpkey -quiet -algorithm " algorithm

static const struct {
    const char *command, *reason;
} others[] = {
    {MAKE("ed25519") " | openssl pkey -pubout >k.pem; chmod 644 k.pem", "is a public key, which"},
    {MAKE("ed448") " | openssl pkey -pubout >k.pem", "not an ed25519 key"},
    {MAKE("ed448") " >k.pem", "neither an ed25519"},
    {MAKE("ed25519") " -outform DER >k.pem", "with the key as PEM"},
    {MAKE("ed25519") " | iconv -t UTF-16 >k.pem", "save the file as UTF-8"},
    {"openssl ecparam -genkey -noout -name prime256v1 >k.pem", "has no line -----BEGIN PRIVATE"},
    {MAKE("ed25519") " | head -c 60 >k.pem", "cut off"},
    {MAKE("ed25519") " >a; cat a a >k.pem", "several keys"},
    {"echo '-----BEGIN OPENSSH PRIVATE KEY-----' >k.pem", "OpenSSH"},
    {"seq 9999 >k.pem", "too large"},
};

START_TEST(other_content_is_named)
{
    shell(others[_i].command);
    refuse(others[_i].reason);
}
END_TEST

START_TEST(a_public_key_is_read_whatever_its_mode)
{
    struct key key;
    uint8_t theirs[32];
    struct key_content content;
    shell(MAKE("ed25519") " >k.pem");
    openssl_public(theirs, "");
    ck_assert_int_eq(key_content_read(path, PRIVATE_FILE_UNCHECKED, &content, &detail), APM_OK);
    ck_assert_int_eq(key_content_protection(&content), KEYFILE_PLAIN);
    shell("openssl pkey -in k.pem -pubout -text | sed 's/$/\\r/' >p; chmod 666 p; mv p k.pem");
    ck_assert_int_eq(key_content_read(path, PRIVATE_FILE_CHECKED, &content, &detail), APM_OK);
    ck_assert_msg(key_content_public(path, &content, &key, nullptr, &detail) == APM_OK, "%s",
                  detail.text);
    ck_assert_int_eq(key_content_protection(&content), KEYFILE_UNKNOWN);
    ck_assert_mem_eq(key.b, theirs, sizeof(theirs));
}
END_TEST

/* The passphrase file as a format of printf(1), and what the key was encrypted with. */
static const struct {
    const char *file;
    struct passphrase used;
} saved[] = {
    {"\\357\\273\\277pw\\r\\n", {"pw"}},
    {"caf\\351\\r\\r\\n", {"caf\xe9"}},
    {"p\\rw \\n", {"p\rw "}},
    /* Version 0.1 took the bytes as they are. */
    {"\\357\\273\\277pw\\r\\n", {"\xef\xbb\xbfpw\r"}},
    {"\\377\\376p\\0w\\0", {"\xff\xfep"}},
    {"\\r\\n", {"\r"}},
};

START_TEST(passphrase_files_open_new_and_old_keys)
{
    struct sign_pair pair, read;
    char command[256];
    sign_pair_new(&pair);
    write_cheaply(&pair, &saved[_i].used);
    give_passphrase("");
    snprintf(command, sizeof(command), "printf '%s' >passphrase; sed -i 's/^/  /; s/$/\\r/' k.pem",
             saved[_i].file);
    shell(command);
    ck_assert_msg(keyfile_read_sign(path, &read, &detail) == APM_OK, "%s", detail.text);
    ck_assert_mem_eq(&pair, &read, sizeof(pair));
}
END_TEST

/* Otherwise a new key would be encrypted with the passphrase's first letter. */
START_TEST(a_passphrase_in_utf16_is_refused)
{
    static const char *const encodings[] = {"UTF-16", "UTF-16LE", "UTF-16BE", "UTF-32"};
    struct passphrase passphrase;
    char command[128];
    give_passphrase("");
    snprintf(command, sizeof(command), "echo two words | iconv -t %s >passphrase", encodings[_i]);
    shell(command);
    ck_assert_int_eq(passphrase_read(&passphrase, &detail), APM_ERR_KEY_FILE);
    ck_assert_ptr_nonnull(strstr(detail.text, "save the file as UTF-8"));
}
END_TEST

START_TEST(a_passphrase_in_place_of_its_file_is_not_shown)
{
    struct passphrase passphrase;
    ck_assert_int_eq(setenv("APM2_PASSPHRASE_FILE", right.text, 1), 0);
    ck_assert_int_eq(passphrase_read(&passphrase, &detail), APM_ERR_KEY_FILE);
    ck_assert_ptr_null(strstr(detail.text, right.text));
}
END_TEST

UNIT_MAIN("keyfile", fixture, cleanup, {
    tcase_add_test(tc, openssl_derives_the_same_signing_key);
    tcase_add_test(tc, openssl_derives_the_same_curve_key);
    tcase_add_test(tc, openssl_keys_are_read);
    tcase_add_loop_test(tc, modes_open_to_others_are_refused, 0, 6);
    tcase_add_test(tc, another_users_file_is_refused);
    tcase_add_test(tc, root_makes_and_uses_keys_of_the_folders_owner);
    tcase_add_loop_test(tc, texts, 0, (int)N_ELEMENTS(rows));
    tcase_add_test(tc, what_is_no_file_is_refused);
    tcase_add_test(tc, openssl_opens_what_we_encrypt);
    tcase_add_test(tc, curve_keys_are_encrypted_too);
    tcase_add_loop_test(tc, what_openssl_encrypts_is_opened, 0, (int)N_ELEMENTS(ciphers));
    tcase_add_test(tc, the_service_managers_credential_opens_it);
    tcase_add_test(tc, a_missing_or_wrong_passphrase_is_named);
    tcase_add_test(tc, no_wrong_passphrase_gives_a_key);
    tcase_add_loop_test(tc, strange_files_are_explained, 0, (int)N_ELEMENTS(strange));
    tcase_add_loop_test(tc, other_content_is_named, 0, (int)N_ELEMENTS(others));
    tcase_add_test(tc, a_public_key_is_read_whatever_its_mode);
    tcase_add_loop_test(tc, passphrase_files_open_new_and_old_keys, 0, (int)N_ELEMENTS(saved));
    tcase_add_loop_test(tc, a_passphrase_in_utf16_is_refused, 0, 4);
    tcase_add_test(tc, a_passphrase_in_place_of_its_file_is_not_shown);
})
