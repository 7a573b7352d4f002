using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Backups;

public sealed class RestoredRightsTests(BackedUpCluster site) : IClassFixture<BackedUpCluster>
{
    private VolumeObjects Api => new(site.Cluster.Client, default);

    [Fact]
    public async Task Deleted_namespace_comes_back_without_the_rights_that_were_taken_after_the_backup()
    {
        await Api.CreateAsync(new Namespace { Metadata = new() { Name = "team" } });
        foreach (string user in (string[])["ann", "bob"])
        {
            await site.Cluster.ApplyAsync("team", $$"""
                {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: {{user}} },
                  roleRef: {kind: ClusterRole, name: admin}, subjects: [{kind: User, name: {{user}} }]}
                """);
        }
        await site.MustAsync("backup", "enable", await site.QuickRepositoryAsync("rights"));
        await Api.DeleteAsync(await Api.GetAsync<RoleBinding>("team", "bob"));
        Namespace space = await Api.GetAsync<Namespace>("", "team");
        await Api.ReplaceAsync(space with { Metadata = space.Metadata with { Labels = StringMap.Of((Confinement.Key, "true")) } });

        (await site.RunAsync("backup", "restore", "namespace", "team", "--overwrite")).MustFail("not restored: 1");
        Assert.True(Confinement.IsConfined(await Api.GetAsync<Namespace>("", "team")));

        await Api.DeleteAsync(await Api.GetAsync<Namespace>("", "team"));
        await Poll.UntilAsync(async () => await Api.FindAsync<Namespace>("", "team") is null, "the namespace is gone");
        (await site.RunAsync("backup", "restore", "namespace", "team")).MustFail("not restored: 1");
        Assert.True(Confinement.IsConfined(await Api.GetAsync<Namespace>("", "team")));
        Assert.Equal(["ann"], (await Api.ListAsync<RoleBinding>("team")).Select(binding => binding.Name));
    }
}
