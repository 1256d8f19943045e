/*
 * A program written for the development version 7d53c53, in which the error type was
 * struct apm2_why. It opens the genesis file that it is given, and prints why it could not.
 */
#include <apm2.h>
#include <stdio.h>

int main(int argc, char **argv)
{
    struct apm2_why why;
    struct apm2_cluster *cluster = NULL;

    if (argc != 2)
        return 64;
    if (!apm2_cluster_open(argv[1], &cluster, &why)) {
        (void)fprintf(stderr, "%s: %s\n", why.error, why.text);
        return 78;
    }
    apm2_cluster_close(&cluster);
    return 0;
}
