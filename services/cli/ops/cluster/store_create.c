#include "services/cli/ops/cluster/store_create.h"

/* apm2 owns the database and migrates it; the others are what grants name. */
const char store_bootstrap_sql[] = "CREATE ROLE apm2 LOGIN;\n"
                                   "CREATE ROLE apm2_consensus NOLOGIN;\n"
                                   "CREATE ROLE apm2_anti_entropy NOLOGIN;\n"
                                   "CREATE ROLE apm2_read NOLOGIN;\n"
                                   "CREATE DATABASE apm2 OWNER apm2;\n";

const char store_create_sql[] =
    "SELECT format('CREATE ROLE %I LOGIN', :'user') "
    "WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'user') \\gexec\n"
    "SELECT format('CREATE DATABASE %I OWNER %I ENCODING ''UTF8'' LOCALE ''C'' TEMPLATE "
    "template0', :'name', :'user') "
    "WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'name') \\gexec\n";
