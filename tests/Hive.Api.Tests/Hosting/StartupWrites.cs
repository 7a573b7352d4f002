using System.Text;
using Hive.Api.Documents;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Tests.Hosting;

/// <summary>The API server creates some objects in kube-system by itself. It tries every two seconds.</summary>
internal static class StartupWrites
{
    private static readonly HashSet<string> Keys =
    [
        KindOf<ConfigMap>.Definition.StorageKey("kube-system", "extension-apiserver-authentication"),
        .. DefaultRoles.OfNamespaces.Select(KeyOf),
    ];

    public static bool Include(Command command) =>
        IsBranch(command) || (command is MutateCommand { Operation: TxnOperation { Success: [PutOperation put] } }
            && Keys.Contains(Encoding.UTF8.GetString(put.Key.Span)));

    private static bool IsBranch(Command command) =>
        command is GuardedCommand { Inner: SetRecordCommand set } && set.Name.Span.SequenceEqual(StoreHistory.RecordName.Span);

    private static string KeyOf(HiveObject item)
    {
        KindDefinition kind = item is Role ? KindOf<Role>.Definition : KindOf<RoleBinding>.Definition;
        return kind.StorageKey(item.Metadata.Namespace, item.Metadata.Name);
    }
}
