#include "controller/store/postgres/copy_tables.h"

#include <set>
#include <string>
#include <vector>

namespace drover::store {
namespace {

struct CopiedTable {
  std::string name;
  std::string columns = {};  // separated by commas, like the parameters
  std::string parameters = {};
  std::vector<std::string> types = {};

  std::string Select() const { return "SELECT " + columns + " FROM " + name; }
  std::string Insert() const {
    return "INSERT INTO " + name + " (" + columns + ") VALUES (" + parameters + ")";
  }
};

std::string QuotedName(const std::string& name) {
  std::string quoted = "\"";
  for (const char c : name) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + "\"";
}

// Appends the table after those that it refers to.
void DescribeTable(Database& sqlite, const std::string& name, std::set<std::string>* visited,
                   std::vector<CopiedTable>* tables) {
  if (!visited->insert(name).second) return;
  Statement parents(sqlite, "SELECT \"table\" FROM pragma_foreign_key_list(?1)");
  for (Use row(parents, name); row.Next();) DescribeTable(sqlite, row.Text(0), visited, tables);
  CopiedTable table{QuotedName(name)};
  Statement columns(sqlite, "SELECT name, type FROM pragma_table_info(?1)");
  for (Use row(columns, name); row.Next();) {
    const std::string comma = table.types.empty() ? "" : ", ";
    table.types.push_back(row.Text(1));
    table.columns += comma + QuotedName(row.Text(0));
    table.parameters += comma + "?" + std::to_string(table.types.size());
  }
  tables->push_back(table);
}

std::vector<CopiedTable> DescribeTables(Database& sqlite) {
  std::set<std::string> visited = {"side_files"};
  std::vector<CopiedTable> tables;
  for (const std::string& name : sqlite.Tables()) {
    if (!name.starts_with("sqlite_")) DescribeTable(sqlite, name, &visited, &tables);
  }
  return tables;
}

// Returns whether `select` had any row.
bool CopyRows(const CopiedTable& table, Statement& select, Statement& insert) {
  Query& target = insert.query();
  std::vector<std::string> bytes(table.types.size());
  bool any = false;
  for (Use row(select); row.Next(); any = true) {
    for (size_t i = 0; i < bytes.size(); ++i) {
      const int column = static_cast<int>(i);
      if (row.IsNull(column)) {
        target.BindNull(column + 1);
      } else if (table.types[i] == "INTEGER") {
        target.BindInt(column + 1, row.Int(column));
      } else if (table.types[i] == "TEXT") {
        target.BindText(column + 1, row.Text(column));
      } else {
        bytes[i] = row.Text(column);
        target.BindBlob(column + 1, bytes[i]);
      }
    }
    Use(insert).Later();
  }
  return any;
}

void DeleteRows(Database& database, const CopiedTable& table) {
  Statement all(database, "DELETE FROM " + table.name);
  Use(all).Run();
}

}  // namespace

void CopyToPostgres(Database& sqlite, Database& postgres) {
  for (const CopiedTable& table : DescribeTables(sqlite)) {
    DeleteRows(postgres, table);
    Statement select(sqlite, table.Select());
    Statement insert(postgres, table.Insert());
    CopyRows(table, select, insert);
  }
}

void CopyFromPostgres(Database& postgres, Database& sqlite) {
  for (const CopiedTable& table : DescribeTables(sqlite)) {
    DeleteRows(sqlite, table);
    postgres.Execute("DECLARE source NO SCROLL CURSOR FOR " + table.Select());
    Statement fetch(postgres, "FETCH 500 FROM source");
    Statement insert(sqlite, table.Insert());
    while (CopyRows(table, fetch, insert)) {
    }
    postgres.Execute("CLOSE source");
  }
}

}  // namespace drover::store
