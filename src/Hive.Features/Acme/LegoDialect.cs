using System.Text.Json.Nodes;

namespace Hive.Features.Acme;

/// <summary>The differences between lego 4 and 5. They are read from its help, because Debian's build calls its version "dev".</summary>
/// <param name="RunHelp">The output of <c>lego run --help</c>.</param>
internal sealed record LegoDialect(string RunHelp)
{
    /// <summary>lego names the account's folder after this. It is not sent, because the account exists.</summary>
    public const string User = "hive";

    public bool HasProfiles => Has("--profile");

    public bool IsKnown => Has("--preferred-chain");

    /// <summary>The account's key, below its folder.</summary>
    public string KeyFile => IsFifth ? $"{User}.key" : $"keys/{User}.key";

    private bool IsFifth => Has("--eab.kid");

    public JsonObject AccountAt(string url)
    {
        JsonObject registration = IsFifth
            ? new() { ["accountURL"] = url, ["status"] = "valid" }
            : new() { ["uri"] = url, ["body"] = new JsonObject { ["status"] = "valid" } };
        return new() { ["email"] = User, ["registration"] = registration };
    }

    /// <summary>lego insists on --eab where the authority needs it. It reads the values only for a new account.</summary>
    public string[] Arguments(IEnumerable<string> options, string profile)
    {
        string[] run = profile.Length > 0 ? ["run", $"--profile={profile}"] : ["run"];
        return IsFifth
            ? [.. run, .. options, "--eab", "--eab.kid=unused", "--eab.hmac=unused"]
            : [.. options, "--eab", "--kid=unused", "--hmac=unused", .. run];
    }

    private bool Has(string flag) => RunHelp.Contains(flag, StringComparison.Ordinal);
}
