using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Api.Dashboard;
using Hive.Api.Limits;
using Hive.Backups;
using Hive.Client.Connections;
using Hive.Commands.Volumes;
using Hive.Configuration;
using Hive.Network.Ingresses.Guards;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Certificates;
using Xunit;

namespace Hive.Tests.UsersText;

/// <summary>An ordinary file gives the result of a clean one, or one sentence that names the cause.</summary>
public sealed partial class FileReaderTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hive-readers-");

    public static TheoryData<string> Readers => Those(_ => true);

    public static TheoryData<string> OfFreeText => Those(reader => reader.Clean.Contains(FileReaders.Word, StringComparison.Ordinal));

    public static TheoryData<string> OfPaths => Those(reader => reader.By != Delivery.Bytes);

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [MemberData(nameof(Readers))]
    public void Every_harmless_variant_gives_the_result_of_the_clean_file(string name)
    {
        FileReader reader = FileReaders.All[name];
        string comment = reader.Comment is null ? "" : $"{reader.Comment} {FileReaders.Word}\n";

        Assert.All(FileVariants.Harmless, variant =>
            Assert.Equal(reader.Expected, Result(reader, Saved(variant.Save(reader.Clean + "\n", comment), reader.FileName))));
    }

    [Theory]
    [MemberData(nameof(OfFreeText))]
    public void A_value_in_another_encoding_is_refused(string name)
    {
        FileReader reader = FileReaders.All[name];

        Assert.Contains(UserText.WrongEncoding, Result(reader, Saved(Encoding.Latin1.GetBytes(reader.Clean))), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(OfPaths))]
    public void A_file_that_cannot_be_opened_gives_one_line_with_the_cause(string name)
    {
        FileReader reader = FileReaders.All[name];

        // The reader of a folder sees only the files in it.
        Assert.All(FileVariants.Unreadable.Where(variant => reader.By == Delivery.Path || variant.Cause == "is a link to"), variant =>
        {
            string path = NewPath(reader.FileName);
            variant.Make(path);
            Assert.Matches($"^.*{variant.Cause}.*$", Result(reader, path));
        });
    }

    [Fact]
    public void Every_source_that_reads_a_users_file_is_in_the_table()
    {
        IEnumerable<string> listed = FileReaders.All.Keys.Select(key => key.Split(' ')[0]).Union(FileReaders.Others.Keys);
        IEnumerable<string> found = ProductSources.All.Where(file => UserCall().IsMatch(file.Code)).Select(file => file.Name);

        Assert.Equal(listed.Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
    }

    /// <summary>The analyzer is switched off in the shells of pure projects, such as that of the drone.</summary>
    [Fact]
    public void Only_one_source_has_the_raw_calls() =>
        Assert.Equal([nameof(SystemFile)], ProductSources.All.Where(file => RawCall().IsMatch(file.Code)).Select(file => file.Name));

    [Fact]
    public void The_password_of_a_repository_keeps_its_bytes()
    {
        byte[] password = [(byte)'Q', 0, 0xF6, 0xDF, (byte)'\r', 1];

        Assert.Equal(password, FileReaders.Repository(Saved(password)).Credentials[RepositoryAccess.Password]);
    }

    /// <summary>The hashes are from libxcrypt.</summary>
    [Fact]
    public void Bcrypt_hashes_the_bytes_of_a_password()
    {
        const string Hash = "$2y$04$RHe/4sn7u6.GZljsGhRwkObN6QOJ7qPhP2nLJixgPOAz1OGEnwD7q";
        const string OfLong = "$2b$04$RHe/4sn7u6.GZljsGhRwkO0aippPZP1Io/5H9sNcNwvRlV/zQ/dXS";

        Assert.True(PasswordHashes.Matches(Encoding.Latin1.GetBytes("Größe"), Hash));
        Assert.False(PasswordHashes.Matches(Encoding.Latin1.GetBytes("Grüße"), Hash));
        Assert.True(PasswordHashes.Matches(Encoding.Latin1.GetBytes(new string('a', 100)), OfLong));
    }

    [Fact]
    public void A_wrapped_auth_of_a_pull_secret_gives_its_login()
    {
        string password = new('p', 80), auth = Convert.ToBase64String(Encoding.UTF8.GetBytes("ann:" + password)).Insert(76, @"\n");

        Assert.Equal(password, FileReaders.PullLogin(Saved(Encoding.UTF8.GetBytes($$"""{"r.example": {"auth": "{{auth}}"} }"""))));
    }

    [Theory]
    [InlineData("{ token: a.b, as-groups: [], as-user-extra: {} }")]
    [InlineData("token: \"a.b\\n\"")]
    public void Empty_fields_and_the_line_end_of_a_token_do_not_count(string user) =>
        Assert.Equal("a.b", FileReaders.ProfileOf(NewPath("file"), user).LoadCredentials().Token);

    [Fact]
    public void A_token_of_two_lines_is_refused() =>
        Assert.Throws<ClientProfileException>(FileReaders.ProfileOf(NewPath("file"), "token: \"a\\nb\"").LoadCredentials);

    [Fact]
    public void The_dashboard_warns_of_two_manifests_without_a_separator()
    {
        const string Map = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n";

        Assert.True(PastedManifests.Read(Encoding.UTF8.GetBytes(Map + Map), new ApiLimits()).TryGet(out JsonObject? answer, out _));

        Assert.Equal("line 4: key \"apiVersion\" already set in map; the last value counts", (string?)answer["warnings"]![0]);
    }

    [Theory]
    [InlineData("FD377A585A000004", "xz -dc")]
    [InlineData("504B03040A00", "zip archive")]
    [InlineData("28B52FFD24", "zstd -dc")]
    [InlineData("425A6839314159265359", "bzip2 -dc")]
    public void Another_kind_of_archive_is_named(string head, string advice) =>
        Assert.Contains(advice, ArchiveFormat.Refusal(Convert.FromHexString(head)), StringComparison.Ordinal);

    [Fact]
    public void The_path_of_a_mirror_keeps_its_case()
    {
        ClusterSettings settings = ClusterSettings.Defaults.With(SettingTable.RegistryMirrors, "R.example=https://M/v2/Docker-Remote");

        RegistryMirror mirror = Assert.Single(settings.Get(SettingTable.RegistryMirrors));

        Assert.Equal(("r.example", "https://m/v2/Docker-Remote"), (mirror.Registry, mirror.Address.AbsoluteUri));
    }

    [Fact]
    public void A_setting_from_a_file_loses_its_mark_and_is_not_repeated_in_an_error()
    {
        using var authority = CertificateAuthority.Create("a", DateTimeOffset.UtcNow);
        string pem = authority.CertificatePem, saved = $"\uFEFF{pem.ReplaceLineEndings("\r\n")}\r", key = authority.PrivateKeyPem;

        Assert.Null(OidcSettings.Authority.Check(saved));
        Assert.Equal(pem, ClusterSettings.Defaults.With(OidcSettings.Authority, saved).Get(OidcSettings.Authority));
        Assert.All(SettingTable.All, setting => Assert.Contains("private key", setting.Check($"{pem}\n{key}"), StringComparison.Ordinal));
        Assert.DoesNotContain(key.Split('\n')[1], OidcSettings.Authority.Check($"{pem}\n{key}"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_setting_is_refused_but_a_stored_one_applies()
    {
        string id = new('a', 100_000);
        var stored = ClusterSettings.Read(Encoding.UTF8.GetBytes($$"""{"oidcClientId":"{{id}}"}"""));

        Assert.Equal("oidcClientId cannot have 100000 characters; the limit is 4096", OidcSettings.ClientId.Check(id));
        Assert.Equal(id, stored.Get(OidcSettings.ClientId));
    }

    private static TheoryData<string> Those(Func<FileReader, bool> fits) =>
        [.. FileReaders.All.Where(row => fits(row.Value)).Select(row => row.Key)];

    private static string? Result(FileReader reader, string path)
    {
        try
        {
            return reader.Read(path);
        }
        catch (Exception refusal) when (refusal is UsageException or UserFileException or ClientProfileException or CryptographicException)
        {
            return refusal.Message;
        }
    }

    private string NewPath(string name) => Path.Combine(_folder.CreateSubdirectory(Path.GetRandomFileName()).FullName, name);

    private string Saved(byte[] content, string name = "file.yaml")
    {
        string path = NewPath(name);
        File.WriteAllBytes(path, content);
        return path;
    }

    [GeneratedRegex(@"\bUser(File\.|Text\.(Decode|SecretBytes))")]
    private static partial Regex UserCall();

    [GeneratedRegex(@"\bFile\.Read(All|Lines)|\.Open(Read|Text)\(|FromPemFile|LoadCertificateFromFile|StreamReader\((path|file)\b")]
    private static partial Regex RawCall();
}
