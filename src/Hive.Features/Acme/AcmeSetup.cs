using System.Buffers.Text;
using Hive.Objects;

namespace Hive.Features.Acme;

/// <summary>What the administrator has configured, and the account's key.</summary>
internal sealed class AcmeSetup(ClusterSettings settings, Secret? credentials, string key)
{
    private const string BindingId = "eab-key-id", BindingKey = "eab-hmac-key";

    private readonly Dictionary<string, string> _values = ValuesOf(credentials);

    public ClusterSettings Settings => settings;

    public bool HasKey => AccountKey.IsUsable(key);

    public AccountKey Key => field ??= new AccountKey(key);

    public string Digest => field ??=
        AcmeSecrets.Digest([key, .. AcmeSettings.All.Select(settings.TextOf), .. _values.Keys, .. _values.Values]);

    /// <summary>The environment of lego.</summary>
    public IEnumerable<KeyValuePair<string, string>> Variables => _values.Where(pair => IsVariable(pair.Key));

    public (string Id, byte[] Secret)? Binding => BindingOf(_values);

    /// <summary>Returns null if all keys of the Secret have an effect.</summary>
    public static string? ProblemOf(Secret credentials)
    {
        Dictionary<string, string> values = ValuesOf(credentials);
        string[] others = [.. values.Keys.Where(name => !IsVariable(name))];
        if (others.Except([BindingId, BindingKey]).FirstOrDefault() is { } unknown)
        {
            return $"the key {unknown} is neither {BindingId}, {BindingKey}, nor a variable of lego in capital letters";
        }
        return others.Length > 0 && BindingOf(values) is null ? $"an external account needs {BindingId}, and {BindingKey} in base64" : null;
    }

    private static Dictionary<string, string> ValuesOf(Secret? secret) =>
        secret?.Data.ToDictionary(pair => pair.Key, pair => IngressCertificate.TextOf(secret, pair.Key).Trim()) ?? [];

    private static bool IsVariable(string name) => name.All(letter => letter is (>= 'A' and <= 'Z') or (>= '0' and <= '9') or '_');

    private static (string, byte[])? BindingOf(Dictionary<string, string> values)
    {
        string id = values.GetValueOrDefault(BindingId, "");
        string secret = values.GetValueOrDefault(BindingKey, "").Replace('+', '-').Replace('/', '_');
        return id.Length > 0 && secret.Length > 0 && Base64Url.IsValid(secret) ? (id, Base64Url.DecodeFromChars(secret)) : null;
    }
}
