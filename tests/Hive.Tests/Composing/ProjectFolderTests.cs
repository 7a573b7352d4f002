using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Composing;

/// <summary>Which files <c>hive convert -f FOLDER</c> reads. Each file sets another mode.</summary>
public sealed class ProjectFolderTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hive-project-");

    public ProjectFolderTests()
    {
        Write("compose.yaml", "services: {web: {image: a, working_dir: '/dev-${WORD:-none}'}}");
        Write("compose.override.yaml", "services: {web: {working_dir: '/override-${WORD:-none}'}}");
        Write("prod.yaml", "services: {web: {working_dir: '/prod-${WORD:-none}'}}");
        Write("deploy/main.yaml", "services: {web: {image: a, working_dir: '/deploy-${WORD:-none}'}}");
        Write("other.env", "WORD=other");
    }

    [Theory]
    [InlineData("", "", "/override-usual")]
    [InlineData("COMPOSE_FILE=compose.yaml:prod.yaml", "", "/prod-usual")]
    [InlineData("COMPOSE_FILE=compose.yaml;prod.yaml\nCOMPOSE_PATH_SEPARATOR=;", "", "/prod-usual")]
    [InlineData("COMPOSE_FILE=deploy/main.yaml", "", "/deploy-usual")]
    [InlineData("COMPOSE_FILE=deploy/main.yaml", "COMPOSE_FILE=compose.yaml:prod.yaml", "/prod-usual")]
    [InlineData("", "COMPOSE_ENV_FILES=other.env", "/override-other")]
    [InlineData("", "COMPOSE_DISABLE_ENV_FILE=1", "/override-none")]
    public async Task Variables_of_Compose_choose_the_files(string inFile, string inShell, string mode)
    {
        Write(".env", $"WORD=usual\n{inFile}");

        ToolResult result = await ConvertAsync(".", inShell);

        Assert.Contains($"workingDir: {mode}\n", result.Must().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Named_file_gives_a_warning_if_the_variable_has_further_ones()
    {
        Write(".env", "COMPOSE_FILE=compose.yaml:prod.yaml");

        Assert.Contains("prod.yaml is not read", (await ConvertAsync("compose.yaml")).Must().Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Folder_with_manifests_and_a_Compose_file_is_refused()
    {
        Write("map.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}");

        (await ConvertAsync(".")).MustFail("has manifests");
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private void Write(string name, string text)
    {
        string path = Path.Combine(_folder.FullName, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private Task<ToolResult> ConvertAsync(string source, string variable = "")
    {
        Dictionary<string, string> shell = [];
        if (variable.Split('=') is [var name, var value]) shell[name] = value;
        return Tool.RunAsync(Tool.Hive, ["convert", "-f", source], shell, folder: _folder.FullName);
    }
}
