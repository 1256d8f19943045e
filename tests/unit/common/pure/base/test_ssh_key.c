/* Which key a list of OpenSSH public keys names. */
#include "common/pure/base/ssh_key.h"

#include "tests/support/unit.h"

/* The bytes of these two keys are 0 to 31, and all 7. */
#define DIGITS "AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"
#define KEY "ssh-ed25519 " DIGITS
#define OTHER "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcH"
#define RSA "ssh-rsa AAAAB3NzaC1yc2E="

static const struct {
    const char *text;
    enum ssh_key_verdict verdict;
} texts[] = {
    {KEY, SSH_KEY_OK},
    {KEY " Ann's 13\" laptop\r\n", SSH_KEY_OK},
    {"> ssh-ed25519\xc2\xa0" DIGITS, SSH_KEY_OK},
    {"ssh-ed25519\n" DIGITS "\nann@host\n", SSH_KEY_OK},
    {RSA "\n" KEY "\necdsa-sha2-nistp256 AAAAE2\n", SSH_KEY_OK},
    {KEY " a\n\n" KEY " b", SSH_KEY_OK},
    {" # " OTHER "\n" KEY, SSH_KEY_OK},
    {KEY " replaces " OTHER, SSH_KEY_OK},
    {"restrict,command=\"echo \\\" " OTHER " \" " KEY, SSH_KEY_OK},
    {"cert-authority " OTHER "\n" KEY, SSH_KEY_OK},
    {"@revoked * " KEY, SSH_KEY_MARKED},
    {KEY "\n" RSA "\n" OTHER, SSH_KEY_SEVERAL},
    {KEY "\r" OTHER, SSH_KEY_SEVERAL},
    {KEY "\nssh-ed25519 AAAAC3Nz", SSH_KEY_DAMAGED},
    {KEY "AAAA", SSH_KEY_DAMAGED},
    {KEY "\xff", SSH_KEY_DAMAGED},
    {"ssh-ed25519", SSH_KEY_DAMAGED},
    {RSA " " KEY, SSH_KEY_RSA},
    {"sk-ssh-ed25519@openssh.com AAAAGnNr", SSH_KEY_FIDO},
    {"ssh-ed25519-cert-v01@openssh.com AAAAIHNz", SSH_KEY_CERTIFICATE},
    {"ecdsa-sha2-nistp256 AAAAE2", SSH_KEY_OTHER_TYPE},
    {"ssh-ed25519.pub", SSH_KEY_NONE},
    {"ssh-keys of ann/id.pub", SSH_KEY_NONE},
    {"", SSH_KEY_NONE},
};

START_TEST(a_text_names_one_key_or_none)
{
    const char *text = texts[_i].text;
    struct key key = {{0}};

    ck_assert_int_eq(ssh_key_read(span_of(text, strlen(text)), &key), texts[_i].verdict);
    for (size_t i = 0; i < sizeof(key.b); i++)
        ck_assert_uint_eq(key.b[i], texts[_i].verdict == SSH_KEY_OK ? i : 0);
}
END_TEST

UNIT_MAIN("ssh_key", nullptr, nullptr,
          { tcase_add_loop_test(tc, a_text_names_one_key_or_none, 0, N_ELEMENTS(texts)); })
